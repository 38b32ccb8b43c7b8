package io.github.csihealth.csi.mount;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.github.csihealth.csi.mount.Watchdog.Kind;
import io.github.csihealth.csi.mount.Watchdog.Step;
import io.github.csihealth.csi.mount.internal.errno.SystemError;
import io.github.csihealth.csi.mount.internal.table.Mount;
import io.github.csihealth.model.VolumeHealthReport;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Follows the symbolic links in a path to find out what is published there, and passes that to the
 * {@link PathCheck}.
 *
 * <p>Each watchdog step stays within one mount, so that a hang belongs to the mount and not to the
 * path: all paths into the mount share the hang, and a new mount at the same path is not affected.
 */
record PathResolver(PathCheck checks, Watchdog watchdog, Round round, VolumeAccess access) {

  /** The maximum number of symbolic links that Linux follows in one path. */
  private static final int MAX_LINKS = 40;

  /** The watchdog scope of the paths that the mount table does not cover. */
  private static final Object OUTSIDE_ALL_MOUNTS = "outside all mounts";

  /**
   * A partly resolved path.
   *
   * @param isPublishedAsLink whether the checked path itself was a symbolic link, which some
   *     drivers create instead of a bind mount. The link's target need not be a mount point
   * @param faultIfAbsent the fault to report if the path does not exist
   */
  private record Route(
      Path path, int linksFollowed, boolean isPublishedAsLink, MountFault faultIfAbsent) {

    static Route startingAt(Path path) {
      return new Route(
          path, /* linksFollowed= */ 0, /* isPublishedAsLink= */ false, MountFault.PATH_NOT_FOUND);
    }

    /** Returns the route with the "." or ".." at the end of a prefix of its path removed. */
    Route normalize(Path prefix) {
      Path next = replacePrefix(prefix, prefix.normalize());
      return new Route(next, linksFollowed, isPublishedAsLink, faultIfAbsent);
    }

    /** Reads a symbolic link that is a prefix of the path, and returns the route through it. */
    Route follow(Path link) throws IOException {
      if (linksFollowed == MAX_LINKS) {
        throw new IOException("Too many levels of symbolic links");
      }
      // The target is converted to a string and parsed again, which removes surplus slashes.
      Path target = link.resolveSibling(Files.readSymbolicLink(link).toString());
      Path next = replacePrefix(link, target);
      boolean isTheCheckedPath = link.equals(path) && !isPublishedAsLink;
      if (!isTheCheckedPath) {
        return new Route(next, linksFollowed + 1, isPublishedAsLink, faultIfAbsent);
      }
      MountFault ifTargetAbsent =
          target.startsWith("/dev") ? MountFault.DEVICE_MISSING : MountFault.SOURCE_DELETED;
      return new Route(next, linksFollowed + 1, /* isPublishedAsLink= */ true, ifTargetAbsent);
    }

    private Path replacePrefix(Path prefix, Path replacement) {
      if (prefix.equals(path)) {
        return replacement;
      }
      return replacement.resolve(path.subpath(prefix.getNameCount(), path.getNameCount()));
    }

    VolumeHealthReport reportAbsence() {
      String what = isPublishedAsLink ? "the target of the symbolic link" : "the path";
      return faultIfAbsent.report(what + " does not exist");
    }
  }

  CompletableFuture<Finding> start(Path path) {
    return resolve(Route.startingAt(path.toAbsolutePath()));
  }

  private CompletableFuture<Finding> resolve(Route route) {
    Optional<Mount> mount = round.table().containing(route.path());
    if (mount.isPresent() && mount.get().isAt(route.path())) {
      return checks.start(route.path(), mount.get(), /* isDeviceFile= */ false, access, round);
    }
    Object scope = mount.isPresent() ? mount.get().place() : OUTSIDE_ALL_MOUNTS;
    var step = new Step(Kind.READ, scope, /* subject= */ route, route.path());
    return watchdog.run(step, round.table(), () -> resolveWithin(mount, route));
  }

  /** Resolves a path that is not a mount point. It blocks if the mount that contains it hangs. */
  private CompletableFuture<Finding> resolveWithin(Optional<Mount> mount, Route route) {
    // Stat the mount point first. Below it, a lost server looks the same as a missing file or
    // permission.
    if (mount.isPresent() && mount.get().hasServerOrDaemon()) {
      Finding ofMountPoint = checks.statMountPoint(mount.get());
      if (ofMountPoint.isUnreadable()) {
        return completedFuture(ofMountPoint);
      }
    }
    try {
      return walkDown(mount, route);
    } catch (NoSuchFileException e) {
      return completedWith(route.reportAbsence());
    } catch (IOException e) {
      return completedWith(SystemError.report("resolving the path", e));
    }
  }

  /**
   * Walks down from the mount point, name by name. A symbolic link or ".." may lead out of the
   * mount, so the resolution starts again there, in a new watchdog step.
   */
  private CompletableFuture<Finding> walkDown(Optional<Mount> mount, Route route)
      throws IOException {
    Path prefix = mountPointAbove(route.path());
    FileType type = FileType.DIRECTORY;
    while (!prefix.equals(route.path())) {
      prefix = prefix.resolve(route.path().getName(prefix.getNameCount()));
      if (!prefix.equals(prefix.normalize())) {
        return resolve(route.normalize(prefix));
      }
      type = FileType.read(prefix);
      if (type == FileType.SYMBOLIC_LINK) {
        return resolve(route.follow(prefix));
      }
    }
    return checkResolved(mount, route, type);
  }

  /** Returns the nearest mount point at or above a path, or the root directory if there is none. */
  private Path mountPointAbove(Path path) {
    Path ancestor = path;
    while (round.table().at(ancestor).isEmpty() && ancestor.getParent() != null) {
      ancestor = ancestor.getParent();
    }
    return ancestor;
  }

  /**
   * Checks a fully resolved path that is not a mount point. Such a path holds a volume only if it
   * is a block device, or if the volume is published as a link.
   */
  private CompletableFuture<Finding> checkResolved(
      Optional<Mount> mount, Route route, FileType type) {
    boolean isDeviceFile = type == FileType.BLOCK_DEVICE;
    if (!isDeviceFile && !route.isPublishedAsLink()) {
      return completedWith(
          type == FileType.DIRECTORY
              ? MountFault.MISSING.report("nothing is mounted on the directory")
              : MountFault.DEVICE_MISSING.report("the file is not a block device"));
    }
    if (mount.isEmpty()) {
      return completedWith(
          MountFault.CHECK_FAILED.report("the mount table does not cover the path"));
    }
    return checks.start(route.path(), mount.get(), isDeviceFile, access, round);
  }

  private static CompletableFuture<Finding> completedWith(VolumeHealthReport report) {
    return completedFuture(Finding.of(report));
  }
}
