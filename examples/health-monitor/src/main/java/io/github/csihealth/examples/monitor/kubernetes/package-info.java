/** Access to the API server: kubeconfigs, connections, proxies and credentials. */
@NullMarked
package io.github.csihealth.examples.monitor.kubernetes;

import org.jspecify.annotations.NullMarked;
