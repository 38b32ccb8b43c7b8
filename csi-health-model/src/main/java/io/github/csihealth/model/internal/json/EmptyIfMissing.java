package io.github.csihealth.model.internal.json;

import com.fasterxml.jackson.annotation.JacksonAnnotationsInside;
import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.Nulls;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Makes a user's Jackson mapper pass an empty value, zero or false to a record's constructor if the
 * stored field is null or missing. A mapper can be set to omit such values, and JSON from an
 * earlier release lacks the newer components. So each string, collection and primitive in a public
 * record needs this annotation.
 *
 * <p>A type with a {@code @JsonCreator} does not need this, because {@code JsonPart} reads such a
 * field as empty.
 */
@JacksonAnnotationsInside
@JsonSetter(nulls = Nulls.AS_EMPTY)
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.PARAMETER)
public @interface EmptyIfMissing {}
