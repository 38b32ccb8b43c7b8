package io.github.csihealth.csi.mount;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** The type of a file, as in the mode that stat returns; see inode(7). */
enum FileType {
  DIRECTORY,
  BLOCK_DEVICE,
  SYMBOLIC_LINK,
  OTHER;

  private static final int S_IFMT = 0xF000;
  private static final int S_IFDIR = 0x4000;
  private static final int S_IFBLK = 0x6000;
  private static final int S_IFLNK = 0xA000;

  /** Calls stat on a path, without following a link. */
  static FileType read(Path path) throws IOException {
    return ofMode((int) Files.getAttribute(path, "unix:mode", NOFOLLOW_LINKS));
  }

  static FileType ofMode(int mode) {
    return switch (mode & S_IFMT) {
      case S_IFDIR -> DIRECTORY;
      case S_IFBLK -> BLOCK_DEVICE;
      case S_IFLNK -> SYMBOLIC_LINK;
      default -> OTHER;
    };
  }
}
