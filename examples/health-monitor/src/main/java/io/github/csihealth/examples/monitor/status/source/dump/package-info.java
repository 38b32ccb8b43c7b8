/** Streams the Kubernetes objects in saved kubectl output, folders and archives. */
@NullMarked
package io.github.csihealth.examples.monitor.status.source.dump;

import org.jspecify.annotations.NullMarked;
