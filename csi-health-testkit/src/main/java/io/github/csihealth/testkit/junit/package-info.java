/**
 * Integration with JUnit 5 and 6. To inject a fake driver, API server, kubelet, cluster or clock
 * into a test as a parameter, use {@link CsiHealthExtension}.
 */
@NullMarked
package io.github.csihealth.testkit.junit;

import org.jspecify.annotations.NullMarked;
