/** The control loop, which polls the driver, patches PVCs and emits Events. */
@NullMarked
package io.github.csihealth.examples.monitor.controller;

import org.jspecify.annotations.NullMarked;
