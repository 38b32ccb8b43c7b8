/** Three controllers and a driver that write health from a storage vendor's REST API to PVCs. */
@NullMarked
package io.github.csihealth.examples.controller;

import org.jspecify.annotations.NullMarked;
