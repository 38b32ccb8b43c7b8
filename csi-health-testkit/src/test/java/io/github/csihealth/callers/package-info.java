/**
 * Tests of classes of the model, the engine and the gRPC module that need the testkit's fakes or
 * generators, or its real API server. The testkit depends on those modules, so their own tests
 * cannot use it.
 */
package io.github.csihealth.callers;
