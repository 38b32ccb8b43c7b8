/**
 * The HTTP side of the in-memory API server: routing, lists, watches and injected faults. Not API;
 * may change in any release.
 *
 * <p>Tests: {@code HttpEndpointTest}, {@code ListTest}, {@code PodsByNodeTest}, {@code WatchTest}
 * and {@code FaultTest}.
 */
@NullMarked
package io.github.csihealth.testkit.internal.apiserver.http;

import org.jspecify.annotations.NullMarked;
