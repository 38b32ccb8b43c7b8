package io.github.csihealth.csi.driver;

import static java.util.Objects.requireNonNull;

import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptors;
import io.grpc.ServerMethodDefinition;
import java.lang.reflect.Field;
import java.lang.reflect.InaccessibleObjectException;

/**
 * Detects the interceptors of a gRPC method. gRPC has no API for that, so this class inspects the
 * handlers in which {@link ServerInterceptors} wraps a method's own handler.
 */
final class Interceptors {
  private Interceptors() {}

  /** Whether an interceptor was applied to the method, or a wrapper of gRPC may hide one. */
  static boolean areAppliedTo(ServerMethodDefinition<?, ?> method) {
    return mayIntercept(method.getServerCallHandler());
  }

  private static boolean mayIntercept(ServerCallHandler<?, ?> handler) {
    Class<?> type = handler.getClass();
    if (type.getEnclosingClass() != ServerInterceptors.class) {
      return false;
    }
    // An interceptor's handler has a named class. The anonymous one only converts messages, for
    // useInputStreamMessages or useMarshalledMessages, but may wrap an interceptor's handler.
    return !type.isAnonymousClass() || mayWrapInterceptor(handler);
  }

  /** Inspects the handler inside a wrapper. The result is true if that handler cannot be read. */
  private static boolean mayWrapInterceptor(ServerCallHandler<?, ?> wrapper) {
    try {
      Field inner = wrapper.getClass().getDeclaredField("val$originalHandler");
      inner.setAccessible(true);
      return mayIntercept((ServerCallHandler<?, ?>) requireNonNull(inner.get(wrapper)));
    } catch (ReflectiveOperationException | InaccessibleObjectException e) {
      return true;
    }
  }
}
