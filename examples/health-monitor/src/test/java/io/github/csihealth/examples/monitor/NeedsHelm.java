package io.github.csihealth.examples.monitor;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.condition.EnabledIfEnvironmentVariable;

/** Marks tests that run {@code $HELM}, and are skipped if it is not set. */
@Target({ElementType.TYPE, ElementType.METHOD})
@Retention(RetentionPolicy.RUNTIME)
@EnabledIfEnvironmentVariable(
    named = "HELM",
    matches = ".+",
    disabledReason = "it must be the path that .ci/helm prints")
public @interface NeedsHelm {}
