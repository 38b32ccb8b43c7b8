/** The HTTP side of the in-memory API server: routing, lists, watches and injected faults. */
@NullMarked
package io.github.csihealth.testkit.internal.apiserver.http;

import org.jspecify.annotations.NullMarked;
