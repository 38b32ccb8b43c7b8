package io.github.csihealth.csi.unix;

import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Optional;

/** Says why a socket cannot be used. The errors of the system do not say what to do. */
final class SocketAccess {

  private SocketAccess() {}

  /** A better exception than the one of a server that could not listen. */
  static IOException explained(UnixEndpoint endpoint, IOException failure) {
    Path socket = Path.of(endpoint.path()).toAbsolutePath();
    Path directory = socket.getParent();
    IOException explained;
    if (Files.notExists(directory)) {
      explained = new NoSuchFileException(endpoint.path(), null, "its directory does not exist");
    } else if (!Files.isWritable(directory)) {
      explained =
          new AccessDeniedException(
              endpoint.path(),
              null,
              user()
                  + " may not create a socket in "
                  + directory
                  + ": grant write permission on it");
    } else if (Files.exists(socket) && !Files.isWritable(socket)) {
      explained = new AccessDeniedException(endpoint.path(), null, notAllowed());
    } else {
      return failure;
    }
    explained.initCause(failure);
    return explained;
  }

  /** Why nobody can connect, if the file system tells. */
  static Optional<String> whyNobodyConnects(UnixEndpoint endpoint) {
    Path socket = Path.of(endpoint.path());
    if (Files.notExists(socket)) {
      return Optional.of("there is no socket " + socket + ": no driver listens there");
    }
    return Files.isWritable(socket)
        ? Optional.empty()
        : Optional.of("no access to the socket " + socket + ": " + notAllowed());
  }

  private static String notAllowed() {
    return user()
        + " may not use it: run as its owner, or change its permissions and those"
        + " of its directory";
  }

  /** By number where the system tells it, since containers often have no names. */
  private static String user() {
    try {
      return "user " + Files.getAttribute(Path.of("/proc/self"), "unix:uid");
    } catch (IOException | UnsupportedOperationException | IllegalArgumentException e) {
      return "user " + System.getProperty("user.name");
    }
  }
}
