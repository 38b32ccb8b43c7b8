/**
 * Helpers that the testkit's packages share: PVC and PV manifests, operations on JSON trees,
 * absolute paths, and reconnecting a channel. Not API; may change in any release.
 */
@NullMarked
package io.github.csihealth.testkit.internal;

import org.jspecify.annotations.NullMarked;
