package io.github.csihealth.csi.internal.libraries;

import static java.util.stream.Collectors.joining;

import io.github.csihealth.csi.internal.causes.Causes;
import io.github.csihealth.csi.v1.ControllerGetVolumeHealthRequest;
import java.net.URL;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Turns a linkage error into a message that names the jars and the fix. It compares no version
 * numbers, so it rejects nothing that works.
 */
public final class Libraries {
  private static final String GRPC_API = "io.grpc.Channel";
  private static final String GRPC_NETTY = "io.grpc.netty.NegotiationType";
  private static final String GRPC_SHADED = "io.grpc.netty.shaded." + GRPC_NETTY;

  private Libraries() {}

  /** Fails if the generated messages cannot run on the application's protobuf. */
  public static void requireProtobuf() {
    try {
      // Building and serializing a request makes the JVM link the protobuf classes that it needs.
      // The dummy secret includes the classes for map fields.
      var _ =
          ControllerGetVolumeHealthRequest.newBuilder().putSecrets("", "").build().toByteArray();
    } catch (LinkageError e) {
      throw new IllegalStateException(
          "The CSI messages cannot run on %s. Add com.google.protobuf:protobuf-java 3.25, or 4.27 or later, to your dependencies"
              .formatted(jarsOf("com.google.protobuf.MessageLite")),
          e);
    }
  }

  /** Returns the error message for an application that has no gRPC transport. */
  public static String missingTransport() {
    return "Unix sockets need a gRPC transport. Add io.grpc:grpc-netty-shaded or grpc-netty, in the version of "
        + jarsOf(GRPC_API);
  }

  /**
   * Explains a failure of the transport; empty unless its cause is a linkage error in gRPC or
   * Netty.
   */
  public static Optional<String> transportMismatch(Throwable failure) {
    return Causes.chainOf(failure).stream()
        .filter(LinkageError.class::isInstance)
        .filter(Libraries::concernsTheTransport)
        .findFirst()
        .map(error -> "%s (%s)".formatted(transportAdvice(), error));
  }

  /**
   * Whether the missing class or member belongs to gRPC or Netty, or the code that needs it does.
   */
  private static boolean concernsTheTransport(Throwable error) {
    return mentionsTransport(error.toString()) || isThrownInTransport(error);
  }

  private static boolean isThrownInTransport(Throwable error) {
    StackTraceElement[] frames = error.getStackTrace();
    return frames.length > 0 && mentionsTransport(frames[0].toString());
  }

  /** Whether the text names a package of gRPC or Netty, with dots or with slashes. */
  private static boolean mentionsTransport(String text) {
    return text.matches("(?s).*io[./](grpc|netty)[./].*");
  }

  /**
   * Returns what to change in the build, which depends on the transport that the application has.
   */
  private static String transportAdvice() {
    boolean hasOwnTransport = !jarsOf(GRPC_NETTY, GRPC_SHADED).isEmpty();
    if (!hasOwnTransport) {
      return "The testkit's transport cannot run on this gRPC. " + missingTransport();
    }
    String grpcAdvice =
        "Unix sockets need one version of gRPC, 1.75 or later, and found %s. Import io.grpc:grpc-bom"
            .formatted(jarsOf(GRPC_API, "io.grpc.internal.GrpcUtil", GRPC_NETTY, GRPC_SHADED));
    if (jarsOf(GRPC_NETTY).isEmpty()) {
      return grpcAdvice; // grpc-netty-shaded contains its own Netty.
    }
    String nettyJars =
        jarsOf(
            "io.netty.util.NetUtil",
            "io.netty.buffer.ByteBuf",
            "io.netty.channel.Channel",
            "io.netty.handler.ssl.SslHandler",
            "io.netty.handler.codec.Headers",
            "io.netty.handler.codec.http2.Http2Headers");
    return "%s. They also need one version of Netty, and found [%s]. Import io.netty:netty-bom, and in a module, require io.netty.codec.http2"
        .formatted(grpcAdvice, nettyJars);
  }

  /**
   * Returns the file names of the jars that contain these classes, or an empty string if none does.
   * It does not load the classes.
   */
  private static String jarsOf(String... classes) {
    return Stream.of(classes)
        .map(
            name -> Libraries.class.getClassLoader().getResource(name.replace('.', '/') + ".class"))
        .filter(Objects::nonNull)
        .map(Libraries::jarName)
        .distinct()
        .collect(joining(", "));
  }

  /**
   * Returns {@code a.jar} for {@code jar:file:/lib/a.jar!/b/C.class}, or the whole URL if it is not
   * in a jar.
   */
  private static String jarName(URL classFile) {
    return classFile.toString().replaceFirst(".*/([^/]+)!/.*", "$1");
  }
}
