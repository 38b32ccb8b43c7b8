/**
 * What all commands share: exit codes, error text, encodings, tables, log throttling and the
 * version.
 */
@NullMarked
package io.github.csihealth.examples.monitor.base;

import org.jspecify.annotations.NullMarked;
