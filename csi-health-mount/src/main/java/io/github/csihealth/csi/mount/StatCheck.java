package io.github.csihealth.csi.mount;

import static io.github.csihealth.model.VolumeHealthReport.HEALTHY;
import static java.nio.file.LinkOption.NOFOLLOW_LINKS;
import static java.util.Objects.requireNonNull;

import com.google.common.collect.Maps;
import io.github.csihealth.csi.mount.Finding.Content;
import io.github.csihealth.csi.mount.internal.errno.SystemError;
import io.github.csihealth.csi.mount.internal.table.Mount;
import io.github.csihealth.model.VolumeHealthReport;
import java.io.IOException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Map;
import java.util.Objects;

/**
 * Calls stat on a path in a mount, and finds out what is there. It blocks if the mount hangs.
 *
 * <p>The check also detects that the mounted file or directory was deleted, in two ways:
 *
 * <ul>
 *   <li>Stat fails with "No such file or directory", although the path is still mounted.
 *   <li>On FUSE, stat works, but the <em>link count</em> has dropped to 0. That count is the number
 *       of names that the file has. For example, a daemon that passes a host directory through
 *       keeps serving the directory after someone has removed it on the host.
 * </ul>
 */
record StatCheck(Path path, Mount mount, DirectoryHistory history) {

  static final VolumeHealthReport FILE_REPLACED =
      MountFault.SOURCE_REPLACED.report(
          "the mounted file was replaced or deleted; the mount keeps its old content");

  static final VolumeHealthReport DIRECTORY_DELETED =
      MountFault.SOURCE_DELETED.report("the mounted directory or share no longer exists");

  Finding run() {
    // On a local file system, request only the mode. The owner takes longer to read, and matters
    // only when a server denies access.
    String names = mount.hasServerOrDaemon() ? "unix:mode,uid,gid,nlink" : "unix:mode";
    Map<String, Object> attributes;
    try {
      attributes = Files.readAttributes(path, names, NOFOLLOW_LINKS);
    } catch (IOException e) {
      return Finding.of(reportFailure(e));
    }
    Map<String, Object> permissions = Maps.filterKeys(attributes, name -> !name.equals("nlink"));
    history.recordStat(permissions);
    Content content = contentOf((int) requireNonNull(attributes.get("mode")));
    if (!mount.isFuse()) {
      return Finding.of(HEALTHY, content);
    }
    boolean hasLinks = !Objects.equals(attributes.get("nlink"), 0);
    return checkLinks(hasLinks, content);
  }

  /**
   * Decides from the link count whether a path on FUSE was deleted. After a deletion, the history
   * is deliberately left unchanged. It then still shows that the path once had links, so that later
   * checks report the deletion too.
   */
  private Finding checkLinks(boolean hasLinks, Content content) {
    if (hasLinks || !zeroLinksMeanDeleted()) {
      history.recordLinks(hasLinks);
      return Finding.of(HEALTHY, content);
    }
    if (content != Content.DIRECTORY) {
      return Finding.of(FILE_REPLACED, content);
    }
    if (canListAnEntry()) {
      // Only an empty directory can be deleted, so this directory exists, and its count is wrong.
      history.recordLinks(/* hasLinks= */ false);
      return Finding.of(HEALTHY, content);
    }
    return Finding.of(DIRECTORY_DELETED);
  }

  private static Content contentOf(int mode) {
    return switch (FileType.ofMode(mode)) {
      case DIRECTORY -> Content.DIRECTORY;
      case BLOCK_DEVICE -> Content.BLOCK_DEVICE;
      case SYMBOLIC_LINK, OTHER -> Content.FILE;
    };
  }

  /**
   * Whether a link count of 0 suggests that the path was deleted. Some FUSE daemons always report
   * 0. So the count must have been higher before, or the mount table must show the source as
   * deleted.
   */
  private boolean zeroLinksMeanDeleted() {
    return history.hadLinks() || mount.isSourceUnlinked();
  }

  private boolean canListAnEntry() {
    try (var entries = Files.newDirectoryStream(path)) {
      return entries.iterator().hasNext();
    } catch (IOException | DirectoryIteratorException e) {
      return false;
    }
  }

  /**
   * Reports a failed stat. That call needs no file descriptor and no permission on the path itself,
   * so most errors come from the volume.
   */
  private VolumeHealthReport reportFailure(IOException error) {
    Path parent = path.getParent();
    boolean cannotEnterParent = parent != null && !Files.isExecutable(parent);
    if (cannotEnterParent) {
      // A denial then comes from the parent, so it never counts as lost access to the volume.
      return SystemError.report("stat", error, /* workedBefore= */ false);
    }
    boolean mayBeDeleted = mount.isSourceUnlinked() || mount.hasServerOrDaemon();
    if (error instanceof NoSuchFileException && mayBeDeleted) {
      return DIRECTORY_DELETED;
    }
    // Only a server or a daemon can withdraw access that it has granted before.
    boolean serverAllowedStatBefore = mount.hasServerOrDaemon() && history.hasStatWorked();
    if (SystemError.of(error) == SystemError.OTHER) {
      // An error that SystemError does not recognize counts as a fault of the volume. In a locale
      // with translated error messages, most errors are of this kind.
      MountFault fault = serverAllowedStatBefore ? MountFault.ACCESS_LOST : MountFault.ERRORS;
      return fault.report("stat failed: " + SystemError.text(error));
    }
    return SystemError.report("stat", error, serverAllowedStatBefore);
  }
}
