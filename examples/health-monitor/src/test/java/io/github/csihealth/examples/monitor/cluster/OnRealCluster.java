package io.github.csihealth.examples.monitor.cluster;

import io.github.csihealth.testkit.support.NeedsTools;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;

/** Tests that share a monitor on a real API server, each with claims of its own. */
@Target(ElementType.TYPE)
@Retention(RetentionPolicy.RUNTIME)
@NeedsTools({"etcd", "kube-apiserver", "kubectl"})
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Timeout(600)
@interface OnRealCluster {}
