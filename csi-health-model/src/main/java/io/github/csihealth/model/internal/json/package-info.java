/**
 * Helpers for Jackson that several modules share. Not API; may change in any release.
 *
 * <p>Tests: {@code ManagedFieldsOptionTest}.
 */
@org.jspecify.annotations.NullMarked
package io.github.csihealth.model.internal.json;
