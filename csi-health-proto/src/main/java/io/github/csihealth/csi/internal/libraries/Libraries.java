package io.github.csihealth.csi.internal.libraries;

import static java.util.stream.Collectors.joining;

import io.github.csihealth.csi.internal.causes.Causes;
import io.github.csihealth.csi.v1.ControllerGetVolumeHealthRequest;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Turns a linkage error into a message with the jars and the cure. It compares no version numbers,
 * so it rejects nothing that works.
 */
public final class Libraries {
  private static final String GRPC_API = "io.grpc.Channel";
  private static final String GRPC_NETTY = "io.grpc.netty.NegotiationType";
  private static final String GRPC_SHADED = "io.grpc.netty.shaded." + GRPC_NETTY;

  private Libraries() {}

  /** Fails if the generated messages cannot run on the application's protobuf. */
  public static void requireProtobuf() {
    try {
      var unused =
          ControllerGetVolumeHealthRequest.newBuilder().putSecrets("", "").build().toByteArray();
    } catch (LinkageError e) {
      throw new IllegalStateException(
          "The CSI messages cannot run on %s. Add com.google.protobuf:protobuf-java 3.25, or 4.27 or later, to your dependencies"
              .formatted(jarsOf("com.google.protobuf.MessageLite")),
          e);
    }
  }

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
        .map(error -> "%s (%s)".formatted(transportCure(), error));
  }

  /** Whether gRPC or Netty is what is missing, or what needs it. */
  private static boolean concernsTheTransport(Throwable error) {
    return Stream.concat(Stream.of(error), Stream.of(error.getStackTrace()).limit(1))
        .anyMatch(part -> part.toString().matches("(?s).*io[./](grpc|netty)[./].*"));
  }

  private static String transportCure() {
    if (jarsOf(GRPC_NETTY, GRPC_SHADED).isEmpty()) {
      return "The testkit's transport cannot run on this gRPC. " + missingTransport();
    }
    String grpc =
        "Unix sockets need one version of gRPC, 1.60 or later, and found %s. Import io.grpc:grpc-bom"
            .formatted(jarsOf(GRPC_API, "io.grpc.internal.GrpcUtil", GRPC_NETTY, GRPC_SHADED));
    if (jarsOf(GRPC_NETTY).isEmpty()) {
      return grpc;
    }
    String netty =
        jarsOf(
            "io.netty.util.NetUtil",
            "io.netty.buffer.ByteBuf",
            "io.netty.channel.Channel",
            "io.netty.handler.ssl.SslHandler",
            "io.netty.handler.codec.Headers",
            "io.netty.handler.codec.http2.Http2Headers");
    return "%s. They also need one version of Netty, and found [%s]. Import io.netty:netty-bom, and in a module, require io.netty.codec.http2"
        .formatted(grpc, netty);
  }

  /** The file names of the jars with these classes, which it does not load. */
  private static String jarsOf(String... classes) {
    return Stream.of(classes)
        .map(
            name -> Libraries.class.getClassLoader().getResource(name.replace('.', '/') + ".class"))
        .filter(Objects::nonNull)
        .map(url -> url.toString().replaceFirst(".*/([^/]+)!/.*", "$1"))
        .distinct()
        .collect(joining(", "));
  }
}
