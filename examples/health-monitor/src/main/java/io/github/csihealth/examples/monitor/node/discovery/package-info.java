/** Finds the CSI volumes of a node's pods, their paths on the host, and how containers use them. */
@NullMarked
package io.github.csihealth.examples.monitor.node.discovery;

import org.jspecify.annotations.NullMarked;
