/**
 * The objects of the in-memory API server, and the writes and patches that change them. Not API;
 * may change in any release.
 *
 * <p>Tests: {@code JsonPatchTest}, {@code MergePatchTest}, {@code StrategicMergePatchTest}, {@code
 * ServerSideApplyTest} and {@code SetHealthTest}.
 */
@NullMarked
package io.github.csihealth.testkit.internal.apiserver.store;

import org.jspecify.annotations.NullMarked;
