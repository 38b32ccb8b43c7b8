package io.github.csihealth.examples.monitor.cluster;

import io.github.csihealth.testkit.support.NeedsTools;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;

/** Marks tests that need a real API server. The tests of a class share one instance. */
@Target(ElementType.TYPE)
@Retention(RetentionPolicy.RUNTIME)
@NeedsTools({"etcd", "kube-apiserver", "kubectl"})
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Timeout(600)
@interface OnRealCluster {}
