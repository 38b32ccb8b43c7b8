/**
 * Requests to the API server: single calls, lists and watches, and the dispatch of a controller's
 * writes. The checks of namespaces and libraries, which a monitor and a watcher share, are here
 * too. Not API; may change in any release.
 */
@NullMarked
package io.github.csihealth.runtime.internal.client;

import org.jspecify.annotations.NullMarked;
