/** Access to the API server: connections, credentials, watches and leader election. */
@NullMarked
package io.github.csihealth.examples.monitor.kubernetes;

import org.jspecify.annotations.NullMarked;
