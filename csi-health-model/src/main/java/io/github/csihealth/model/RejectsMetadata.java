package io.github.csihealth.model;

import com.fasterxml.jackson.annotation.JacksonAnnotationsInside;
import com.fasterxml.jackson.annotation.JsonAlias;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Makes a user's Jackson mapper reject Kubernetes' own JSON of an object, which only the record's
 * {@code parse} method reads. A mapper that ignores unknown fields would otherwise return an empty
 * record, which hides the object's faults.
 *
 * <p>Put this on one string component. The mapper then tries to read the object's {@code metadata}
 * as that string, and fails.
 */
@JacksonAnnotationsInside
@JsonAlias("metadata")
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.PARAMETER)
@interface RejectsMetadata {}
