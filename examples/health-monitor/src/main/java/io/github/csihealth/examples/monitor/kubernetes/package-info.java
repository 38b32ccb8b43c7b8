/**
 * Access to the API server: kubeconfigs, connections, proxies and credentials.
 *
 * <p>fabric8 supplies the TLS settings and the service account, but requests go to its OkHttp
 * client directly, which saves CPU. The rest does what kubectl does and fabric8 8.0 does not, such
 * as reading token files and following its rules for proxies.
 */
@NullMarked
package io.github.csihealth.examples.monitor.kubernetes;

import org.jspecify.annotations.NullMarked;
