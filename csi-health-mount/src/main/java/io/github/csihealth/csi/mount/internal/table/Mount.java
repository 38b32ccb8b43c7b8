package io.github.csihealth.csi.mount.internal.table;

import com.google.common.base.CharMatcher;
import com.google.common.base.Splitter;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * A line of {@code mountinfo}; see proc_pid_mountinfo(5).
 *
 * @param parent the ID of the mount on which this mount sits
 * @param device the major and minor number, which identify the file system
 * @param root the directory of the file system that is mounted
 * @param point the mount point
 * @param isReadOnly whether this mount has the option {@code ro}; see also {@link
 *     #isSuperblockReadOnly}
 * @param isPropagated whether this mount receives the mounts that other namespaces create in it
 * @param source the mount source. It may hold credentials, so show only the {@link #share}
 * @param flags the options of the superblock that have no value. The others may hold credentials
 */
public record Mount(
    String id,
    String parent,
    String device,
    String root,
    String point,
    boolean isReadOnly,
    boolean isPropagated,
    String type,
    String source,
    Set<String> flags) {

  /** The number of fields with which every line begins. The optional fields follow them. */
  private static final int LEADING_FIELDS = 6;

  /** The number of fields after the separator: type, source and superblock options. */
  private static final int TRAILING_FIELDS = 3;

  /** Matches an octal escape, such as {@code \040} for a space. */
  private static final Pattern ESCAPE = Pattern.compile("\\\\([0-7]{3})");

  /**
   * The file systems on a block device. Their device number in the mount table is that of the disk,
   * except for btrfs.
   */
  private static final Set<String> ON_DISK =
      Set.of(
          "ext2", "ext3", "ext4", "xfs", "btrfs", "f2fs", "jfs", "vfat", "exfat", "ntfs3",
          "fuseblk", "gfs2", "ocfs2");

  /** The file systems besides {@link #ON_DISK} that need no server or daemon. */
  private static final Set<String> OTHERWISE_LOCAL =
      Set.of(
          "tmpfs",
          "ramfs",
          "devtmpfs",
          "hugetlbfs",
          "rootfs",
          "proc",
          "sysfs",
          "overlay",
          "zfs",
          "bcachefs",
          "squashfs",
          "erofs",
          "iso9660",
          "udf");

  private static final Set<String> ON_NETWORK =
      Set.of("nfs", "nfs4", "cifs", "smb3", "ceph", "lustre");

  /**
   * Matches the FUSE clients of object stores, which put their name in the subtype or in the
   * source.
   */
  private static final Pattern OBJECT_STORE_CLIENT =
      Pattern.compile(
          "(fuse\\.)?(mountpoint-s3|mount-s3|s3fs|goofys|geesefs|tigrisfs|gcsfuse|blobfuse2?|cloudfuse"
              + "|rclone|ossfs2?|cosfs|obsfs|bosfs)");

  /**
   * Identifies a directory or device file, whichever mount shows it. It includes the source,
   * because the NFS mounts of one export differ only in their source.
   *
   * <p>The name of the write probe's file is a hash of {@code toString()}, so the names of this
   * record and its components must not change.
   *
   * @param path the path within the file system
   */
  public record Place(String device, String type, String source, String path) {}

  /** Parses a line such as {@code 36 35 8:1 /data /mnt rw shared:1 - ext4 /dev/sda1 rw}. */
  static Mount parse(String line) throws IOException {
    List<String> fields = Splitter.on(' ').splitToList(line);
    int separator = fields.indexOf("-");
    if (separator < LEADING_FIELDS || separator + TRAILING_FIELDS >= fields.size()) {
      throw new IOException("a line is not in the format of mountinfo");
    }
    return new Mount(
        /* id= */ fields.get(0),
        /* parent= */ fields.get(1),
        /* device= */ fields.get(2),
        /* root= */ unescape(fields.get(3)),
        /* point= */ unescape(fields.get(4)),
        /* isReadOnly= */ fields.get(5).startsWith("ro"),
        /* isPropagated= */ hasPropagationTag(fields.subList(LEADING_FIELDS, separator)),
        /* type= */ fields.get(separator + 1),
        /* source= */ unescape(fields.get(separator + 2)),
        /* flags= */ optionsWithoutValue(fields.get(separator + 3)));
  }

  private static boolean hasPropagationTag(List<String> optionalFields) {
    return optionalFields.stream()
        .anyMatch(tag -> tag.startsWith("shared:") || tag.startsWith("master:"));
  }

  private static Set<String> optionsWithoutValue(String options) {
    return Splitter.on(',').splitToList(options).stream()
        .filter(option -> !option.contains("="))
        .collect(Collectors.toUnmodifiableSet());
  }

  private static String unescape(String field) {
    if (field.indexOf('\\') < 0) {
      return field;
    }
    return ESCAPE
        .matcher(field)
        .replaceAll(escape -> {
          int character = Integer.parseInt(escape.group(1), /* radix= */ 8);
          return Matcher.quoteReplacement(Character.toString(character));
        });
  }

  public boolean isAt(Path path) {
    return point.equals(path.toString());
  }

  /** Returns the place of the directory or device file that is mounted. */
  public Place place() {
    return new Place(device, type, source, root);
  }

  /**
   * The place of a path in this mount. It equals the {@link #place} of a bind mount of the path.
   */
  public Place placeOf(Path path) {
    if (isAt(path)) {
      return place();
    }
    String below = path.toString().substring(withoutLastSlash(point).length());
    return new Place(device, type, source, withoutLastSlash(root) + below);
  }

  private static String withoutLastSlash(String directory) {
    return CharMatcher.is('/').trimTrailingFrom(directory);
  }

  /** Whether the kernel marks the file or directory that this bind mount shows as deleted. */
  public boolean isSourceUnlinked() {
    return root.endsWith("//deleted");
  }

  /**
   * Whether the file system is read-only, even if this mount has the option {@code rw}. Recent
   * versions of ext4 show {@code emergency_ro} instead of {@code ro} after an error.
   */
  public boolean isSuperblockReadOnly() {
    return flags.contains("ro") || flags.contains("emergency_ro");
  }

  public boolean isOnDisk() {
    return ON_DISK.contains(type);
  }

  public boolean isOnNetwork() {
    return ON_NETWORK.contains(type);
  }

  /**
   * Whether a file server or a FUSE daemon decides what is allowed, and not only this kernel. That
   * is assumed of every type that is not known to be local. The type {@code fuseblk} counts as
   * local although it has a daemon, because it is {@linkplain #isOnDisk on a disk}.
   */
  public boolean hasServerOrDaemon() {
    return !isOnDisk() && !OTHERWISE_LOCAL.contains(type);
  }

  public boolean isFuse() {
    return type.startsWith("fuse");
  }

  /**
   * Whether this is the FUSE mount of an object store. There, each write is an upload, and the
   * capacity is made up or that of a local cache.
   */
  public boolean isObjectStore() {
    return isFuse()
        && (OBJECT_STORE_CLIENT.matcher(type).matches()
            || OBJECT_STORE_CLIENT.matcher(source).matches());
  }

  /** The server and share of a network file system, without a user name or password. */
  public String share() {
    if (isNfs() || type.equals("lustre")) {
      return source; // These have no credentials, but can have "@", as in 10.0.0.1@tcp:/fs.
    }
    // For example, //user:password@server/share becomes //server/share.
    return source.replaceFirst("^(/*).*@", "$1");
  }

  /**
   * Whether the kernel's ext4 driver serves this mount, as it also does for ext3. Ext2 is left out,
   * because it may have a driver of its own, which has no entry in {@code /sys/fs/ext4}.
   */
  public boolean usesExt4Driver() {
    return type.equals("ext4") || type.equals("ext3");
  }

  public boolean isNfs() {
    return type.startsWith("nfs");
  }
}
