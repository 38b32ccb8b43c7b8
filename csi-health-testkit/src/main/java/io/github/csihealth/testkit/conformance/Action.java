package io.github.csihealth.testkit.conformance;

/** A change to the driver or its storage, such as a fault or a clean-up step. */
interface Action {
  void run() throws Exception;
}
