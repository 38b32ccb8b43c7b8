package io.github.csihealth.testkit.internal.backend;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;

/** The errors with which the {@link Backend} fails an RPC on purpose. */
final class InjectedErrors {
  private InjectedErrors() {}

  static StatusRuntimeException injected(Status status) {
    return status.withDescription("injected by the contract").asRuntimeException();
  }

  /** Fails the current RPC with the code, unless the code is OK. */
  static void failUnlessOk(Status.Code code) {
    if (code != Status.Code.OK) {
      throw injected(code.toStatus());
    }
  }
}
