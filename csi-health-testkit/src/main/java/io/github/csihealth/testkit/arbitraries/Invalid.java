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
 * VolumeHealthCondition> conditions}. On the collection itself, the annotation has no effect, and
 * the elements are generated as usual.
 */
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target({ElementType.PARAMETER, ElementType.TYPE_USE})
public @interface Invalid {}
