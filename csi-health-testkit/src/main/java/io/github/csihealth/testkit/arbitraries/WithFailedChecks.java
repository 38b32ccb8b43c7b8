package io.github.csihealth.testkit.arbitraries;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Makes jqwik generate more partly unknown reports for a {@code @ForAll} parameter, as in
 * {@code @ForAll @WithFailedChecks VolumeUpdate update}. Beyond those that it generates by default,
 * one in three reports is then {@linkplain io.github.csihealth.model.VolumeHealthReport#combine
 * combined} with a failed check, so it must clear no stored fault.
 *
 * <p>It applies to the volume and storage reports and updates of {@link HealthArbitraries}, also if
 * they come from your own {@code @Provide} method. Under a {@code @Domain}, it also needs
 * {@code @Domain(DomainContext.Global.class)}. Where it cannot apply, the property fails with an
 * {@link IllegalArgumentException}.
 */
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target({ElementType.PARAMETER, ElementType.TYPE_USE})
public @interface WithFailedChecks {}
