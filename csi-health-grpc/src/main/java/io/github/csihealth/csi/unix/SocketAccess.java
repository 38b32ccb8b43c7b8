package io.github.csihealth.csi.unix;

import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Optional;

/**
 * Explains why a socket cannot be used and how to fix that, which the operating system's errors do
 * not.
 */
final class SocketAccess {

  private SocketAccess() {}

  /**
   * Returns an exception that says why a server could not bind its socket, or the given failure if
   * the file system shows no reason.
   */
  static IOException explainBindFailure(UnixEndpoint endpoint, IOException failure) {
    Path socket = Path.of(endpoint.path()).toAbsolutePath();
    Path directory = socket.getParent();
    IOException explained;
    if (Files.notExists(directory)) {
      explained =
          new NoSuchFileException(
              endpoint.path(), /* other= */ null, "its directory does not exist");
    } else if (!Files.isWritable(directory)) {
      explained =
          new AccessDeniedException(
              endpoint.path(),
              /* other= */ null,
              describeUser()
                  + " may not create a socket in "
                  + directory
                  + ": grant write permission on it");
    } else if (Files.exists(socket) && !Files.isWritable(socket)) {
      explained =
          new AccessDeniedException(endpoint.path(), /* other= */ null, describeDeniedAccess());
    } else {
      return failure;
    }
    explained.initCause(failure);
    return explained;
  }

  /** Returns why a client could not connect, or empty if the file system shows no reason. */
  static Optional<String> explainConnectFailure(UnixEndpoint endpoint) {
    Path socket = Path.of(endpoint.path());
    if (Files.notExists(socket)) {
      return Optional.of("there is no socket " + socket + ": no driver listens there");
    }
    return Files.isWritable(socket)
        ? Optional.empty()
        : Optional.of("no access to the socket " + socket + ": " + describeDeniedAccess());
  }

  private static String describeDeniedAccess() {
    return describeUser()
        + " may not use it: run as its owner, or change its permissions and those"
        + " of its directory";
  }

  /**
   * Returns the user of this process, by UID if {@code /proc} has it and otherwise by name. Users
   * in containers often have no name.
   */
  private static String describeUser() {
    try {
      return "user " + Files.getAttribute(Path.of("/proc/self"), "unix:uid");
    } catch (IOException | UnsupportedOperationException | IllegalArgumentException e) {
      return "user " + System.getProperty("user.name");
    }
  }
}
