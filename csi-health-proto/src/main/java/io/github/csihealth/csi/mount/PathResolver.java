package io.github.csihealth.csi.mount;

import static io.github.csihealth.csi.mount.FilesystemCheck.BLOCK_DEVICE;
import static io.github.csihealth.csi.mount.FilesystemCheck.DIRECTORY;
import static io.github.csihealth.csi.mount.FilesystemCheck.SYMBOLIC_LINK;
import static java.util.concurrent.CompletableFuture.completedFuture;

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
 * Finds out what is published at a path, and passes that to the {@link PathCheck}.
 *
 * <p>Each step stays within one mount, so that a hang belongs to the mount and not to the path: all
 * paths into it share the hang, and it does not affect a new mount at the same path.
 */
record PathResolver(PathCheck checks, Round round, VolumeAccess access) {

  /** The maximum number of symbolic links that Linux follows in one path. */
  private static final int MAX_LINKS = 40;

  /**
   * A partly resolved path.
   *
   * @param ifAbsent the fault if the path does not exist: PATH_NOT_FOUND, unless the volume is
   *     published as a link
   */
  private record Route(Path path, int links, MountFault ifAbsent) {

    /**
     * Returns whether the volume is published as a symbolic link, as some drivers do instead of a
     * bind mount. The link's target need not be a mount point.
     */
    boolean isPublishedAsLink() {
      return ifAbsent != MountFault.PATH_NOT_FOUND;
    }

    /** Returns the route with a leading part of its path replaced by the target. */
    Route replace(Path part, Path target) {
      if (!part.equals(path)) {
        Path rest = path.subpath(part.getNameCount(), path.getNameCount());
        return new Route(target.resolve(rest), links, ifAbsent);
      }
      return new Route(target, links, ifAbsent);
    }

    Route follow(Path link) throws IOException {
      if (links == MAX_LINKS) {
        throw new IOException("Too many levels of symbolic links");
      }
      // Parsing the text again removes surplus slashes.
      Path target = link.resolveSibling(Files.readSymbolicLink(link).toString());
      MountFault lost =
          target.startsWith("/dev") ? MountFault.DEVICE_MISSING : MountFault.SOURCE_DELETED;
      return new Route(
          replace(link, target).path,
          links + 1,
          link.equals(path) && !isPublishedAsLink() ? lost : ifAbsent);
    }
  }

  CompletableFuture<Finding> start(Path path) {
    return resolve(new Route(path.toAbsolutePath(), 0, MountFault.PATH_NOT_FOUND));
  }

  private CompletableFuture<Finding> resolve(Route route) {
    Optional<Mount> mount = round.table.containing(route.path);
    if (mount.isPresent() && mount.get().isAt(route.path)) {
      return checks.start(route.path, mount.get(), false, access, round);
    }
    Object scope = mount.<Object>map(Mount::place).orElse("");
    return checks.watchdog.run(
        new Watchdog.Step(Watchdog.Kind.READ, scope, route, route.path),
        round.table,
        () -> lookUp(route, mount));
  }

  /** Walks down from a mount point, as far as the first name that may lead out of the mount. */
  private CompletableFuture<Finding> lookUp(Route route, Optional<Mount> mount) {
    // Stat the mount point first. Below it, a lost server looks the same as a missing file or
    // permission.
    Finding top = mount.filter(Mount::hasServerOrDaemon).map(checks::stat).orElse(Finding.NOTHING);
    if (top.isUnreadable()) {
      return completedFuture(top);
    }
    try {
      Path part = route.path;
      while (round.table.at(part).isEmpty() && part.getParent() != null) {
        part = part.getParent();
      }
      int type = DIRECTORY;
      while (!part.equals(route.path)) {
        part = part.resolve(route.path.getName(part.getNameCount()));
        if (!part.equals(part.normalize())) {
          return resolve(route.replace(part, part.normalize()));
        }
        type = FilesystemCheck.typeOf(part);
        if (type == SYMBOLIC_LINK) {
          return resolve(route.follow(part));
        }
      }
      if (type == BLOCK_DEVICE || route.isPublishedAsLink()) {
        return mount.isPresent()
            ? checks.start(part, mount.get(), type == BLOCK_DEVICE, access, round)
            : found(MountFault.CHECK_FAILED.report("the mount table does not cover the path"));
      }
      return found(
          type == DIRECTORY
              ? MountFault.MISSING.report("nothing is mounted on the directory")
              : MountFault.DEVICE_MISSING.report("the file is not a block device"));
    } catch (NoSuchFileException e) {
      String what = route.isPublishedAsLink() ? "the target of the symbolic link" : "the path";
      return found(route.ifAbsent.report(what + " does not exist"));
    } catch (IOException e) {
      return found(SystemError.report("resolving the path", e));
    }
  }

  private static CompletableFuture<Finding> found(VolumeHealthReport report) {
    return completedFuture(Finding.of(report));
  }
}
