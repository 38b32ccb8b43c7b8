/**
 * Resource types, object keys, errors and JSON helpers of the in-memory API server. Not API; may
 * change in any release.
 *
 * <p>Tests: {@code InMemoryApiServerTest} and {@code AnyResourceTest}.
 */
@NullMarked
package io.github.csihealth.testkit.internal.apiserver.base;

import org.jspecify.annotations.NullMarked;
