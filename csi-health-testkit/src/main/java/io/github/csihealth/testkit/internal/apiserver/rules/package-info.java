/** How the in-memory API server validates and normalizes objects, and which fields it drops. */
@NullMarked
package io.github.csihealth.testkit.internal.apiserver.rules;

import org.jspecify.annotations.NullMarked;
