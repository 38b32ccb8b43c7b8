package io.github.csihealth.csi.unix;

import static io.github.csihealth.csi.internal.paths.AbsolutePaths.isAbsolute;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import com.google.common.base.Ascii;
import com.google.common.base.CharMatcher;
import com.google.errorprone.annotations.CheckReturnValue;
import java.net.UnixDomainSocketAddress;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The address of a Unix socket, in the forms that the flags of CSI drivers and sidecars use: {@code
 * unix:///absolute/path}, {@code unix:path} or a plain path. The path is neither decoded nor
 * normalized. {@code unix://csi.sock} is rejected, because {@code csi.sock} would be a host name.
 * Abstract sockets are rejected too, because Java does not support them. On Windows, an absolute
 * path can also begin with a drive, as in {@code unix://C:\csi\csi.sock}.
 *
 * <p>A path can have at most {@value #MAX_PATH_BYTES} bytes in UTF-8. Java supports one byte less,
 * so {@link UnixChannel} and {@link UnixServer} reject a path of exactly that length. On macOS,
 * Java supports only 102 bytes.
 */
@CheckReturnValue
public final class UnixEndpoint {

  /** The maximum length of a socket path on Linux, in bytes. */
  public static final int MAX_PATH_BYTES = 107;

  private static final boolean IS_MAC =
      Ascii.toLowerCase(System.getProperty("os.name")).startsWith("mac");

  /** The maximum length of a socket path that the JDK accepts, in bytes. */
  private static final int MAX_BYTES_IN_JAVA = IS_MAC ? 102 : 106;

  private static final String SCHEME = "unix:";
  private static final Pattern ANY_SCHEME = Pattern.compile("([A-Za-z][A-Za-z0-9+.-]*):.*");

  private final String path;

  private UnixEndpoint(String path) {
    this.path = path;
  }

  /**
   * Parses an endpoint such as {@code unix:///csi/csi.sock}.
   *
   * @throws IllegalArgumentException if the path is missing, invalid or too long, or if the
   *     endpoint has a host or a scheme other than {@code unix:}
   */
  public static UnixEndpoint parse(String text) {
    requireNonNull(text, "text");
    return new UnixEndpoint(checkedPath(pathIn(text), text));
  }

  private static String pathIn(String text) {
    if (isAbsolute(text)) {
      return text; // On Windows, the drive would look like a scheme.
    }
    if (!text.startsWith(SCHEME)) {
      rejectOtherScheme(text);
      return text;
    }
    String rest = text.substring(SCHEME.length());
    if (!rest.startsWith("//")) {
      return rest;
    }
    String path = rest.substring("//".length());
    if (!path.isEmpty() && !isAbsolute(path)) {
      throw new IllegalArgumentException(
          "endpoint \"%s\" names a host: write an absolute path after unix://, as in unix:///%s"
              .formatted(text, path));
    }
    return path;
  }

  private static void rejectOtherScheme(String text) {
    Matcher matcher = ANY_SCHEME.matcher(text);
    if (!matcher.matches()) {
      return;
    }
    String scheme = matcher.group(1);
    if (scheme.equals("unix-abstract")) {
      throw new IllegalArgumentException(
          "endpoint \"%s\" has the scheme \"unix-abstract\", but only unix: is supported: Java has no abstract sockets"
              .formatted(text));
    }
    throw new IllegalArgumentException(
        "endpoint \"%s\" has the scheme \"%s\", but only unix: is supported (write ./%s for a file)"
            .formatted(text, scheme, text));
  }

  /**
   * Returns the path if it is valid for a socket. Errors quote {@code text}, the whole endpoint.
   */
  private static String checkedPath(String path, String text) {
    if (path.isBlank()) {
      throw new IllegalArgumentException("endpoint \"%s\" has no path".formatted(text));
    }
    int bytes = path.getBytes(UTF_8).length;
    if (bytes > MAX_PATH_BYTES) {
      throw new IllegalArgumentException(
          "socket path \"%s\" has %s bytes, more than the limit of %s"
              .formatted(path, bytes, MAX_PATH_BYTES));
    }
    try {
      UnixDomainSocketAddress.of(path);
    } catch (IllegalArgumentException e) {
      String hint =
          CharMatcher.ascii().matchesAllOf(path)
              ? ""
              : " (letters outside of ASCII need a locale with UTF-8, such as LC_ALL=C.UTF-8)";
      throw new IllegalArgumentException(
          "endpoint \"%s\" is not a path: %s%s".formatted(text, e.getMessage(), hint), e);
    }
    return path;
  }

  /** Returns the path of the socket, which may be absolute or relative. */
  public String path() {
    return path;
  }

  /**
   * Returns the address of the socket.
   *
   * @throws IllegalArgumentException if the path is too long for Java
   */
  UnixDomainSocketAddress address() {
    int bytes = path.getBytes(UTF_8).length;
    if (bytes > MAX_BYTES_IN_JAVA) {
      throw new IllegalArgumentException(
          "socket path \"%s\" has %s bytes, but Java supports only %s: choose a shorter one"
              .formatted(path, bytes, MAX_BYTES_IN_JAVA));
    }
    return UnixDomainSocketAddress.of(path);
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof UnixEndpoint endpoint && endpoint.path.equals(path);
  }

  @Override
  public int hashCode() {
    return path.hashCode();
  }

  /** Returns the endpoint in the form {@code unix:path}. */
  @Override
  public String toString() {
    return SCHEME + path;
  }
}
