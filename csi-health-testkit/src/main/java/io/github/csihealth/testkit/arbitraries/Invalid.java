package io.github.csihealth.testkit.arbitraries;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Makes jqwik generate deliberately invalid values for a {@code @ForAll} parameter, as in
 * {@code @ForAll @Invalid VolumeHealthStatus stored}. It applies to the types that {@link
 * HealthArbitraries} lists.
 *
 * <p>For a collection, annotate the type argument, as in {@code @ForAll List<@Invalid
 * VolumeHealthCondition> conditions}.
 *
 * <p>Where the annotation cannot apply, the property fails with an {@link
 * IllegalArgumentException}. That is so on the collection itself, on any other type, and on values
 * that come from your own {@code @Provide} method, provider or domain. To provide invalid values,
 * use a generator such as {@link HealthArbitraries#invalidVolumeReports}.
 */
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target({ElementType.PARAMETER, ElementType.TYPE_USE})
public @interface Invalid {}
