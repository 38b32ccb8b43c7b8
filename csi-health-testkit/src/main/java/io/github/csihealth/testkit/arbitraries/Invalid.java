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
 */
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target({ElementType.PARAMETER, ElementType.TYPE_USE})
public @interface Invalid {}
