package io.github.csihealth.examples.monitor.status.source.dump;

import io.github.csihealth.examples.monitor.base.Errors;
import io.github.csihealth.examples.monitor.base.ExitException;
import io.github.csihealth.examples.monitor.base.ExitException.Code;
import io.github.csihealth.examples.monitor.status.source.dump.DumpFile.Expectation;
import io.github.csihealth.examples.monitor.status.source.dump.DumpProblems.Level;
import java.io.BufferedInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.commons.compress.archivers.ArchiveEntry;
import org.apache.commons.compress.archivers.ArchiveInputStream;
import org.apache.commons.compress.archivers.tar.TarArchiveEntry;
import org.apache.commons.compress.archivers.tar.TarArchiveInputStream;
import org.apache.commons.compress.archivers.zip.ZipArchiveInputStream;
import org.apache.commons.compress.compressors.gzip.GzipCompressorInputStream;

/**
 * Walks files, folders and archives, and detects their format from their content. Nothing is
 * extracted.
 */
public final class Dumps {

  private static final Pattern DATA_NAME =
      Pattern.compile("(?i)\\.(jsonl?|ndjson|k?ya?ml)(\\.gz)?$|\\.(tar|tar\\.\\w+|tgz|zip)$");
  private static final Pattern LOG_NAME =
      Pattern.compile("(?i)(\\.log([.-][\\d.-]+)?|(^|[/\\\\])logs\\.txt)(\\.gz)?$");
  private static final Pattern MACOS_METADATA = Pattern.compile("(^|[/\\\\])\\._[^/\\\\]*$");

  /** How many bytes are needed to detect a format. A tar header is the longest. */
  private static final int SIGNATURE_LENGTH = 512;

  private static final int MAX_ARCHIVE_DEPTH = 6;

  private final ObjectSink sink;
  private final Limits limits;
  private final DumpProblems problems = new DumpProblems();
  private final Set<Path> visitedFolders = new HashSet<>();

  private Dumps(ObjectSink sink, Limits limits) {
    this.sink = sink;
    this.limits = limits;
  }

  /**
   * Passes all objects to the sink, and returns what was not read.
   *
   * @param paths files and folders; {@code -} is the standard input
   * @throws ExitException if the input as a whole exceeds a limit
   */
  public static DumpProblems read(List<Path> paths, ObjectSink sink) throws ExitException {
    return read(paths, sink, new Limits());
  }

  static DumpProblems read(List<Path> paths, ObjectSink sink, Limits limits) throws ExitException {
    var dumps = new Dumps(sink, limits);
    for (Path path : paths) {
      try {
        if (path.toString().equals("-")) {
          dumps.readStream("the standard input", System.in, Expectation.OBJECTS, /* depth= */ 0);
        } else {
          dumps.readPath(path, Expectation.OBJECTS);
        }
      } catch (Limits.ExceededException e) {
        throw new ExitException(
            Code.USAGE,
            path
                + ": "
                + e.getMessage()
                + " after decompression; pass fewer files, such as one namespace at a time",
            e);
      }
    }
    return dumps.problems;
  }

  private void readPath(Path path, Expectation expectation) {
    try {
      if (Files.isDirectory(path)) {
        readFolder(path);
      } else if (expectation == Expectation.OBJECTS || Files.isRegularFile(path)) {
        // A path that the user passed explicitly is read even if it is special, such as a pipe.
        try (InputStream file = Files.newInputStream(path)) {
          readStream(path.toString(), file, expectation, /* depth= */ 0);
        }
      } else {
        problems.add(levelOf(expectation), path.toString(), "a broken link or special file");
      }
    } catch (IOException | UncheckedIOException e) {
      problems.add(Level.UNREADABLE, path.toString(), Errors.describe(e));
    }
  }

  /** Reads a folder recursively. Links are followed, but no folder is read twice. */
  private void readFolder(Path folder) throws IOException {
    if (!visitedFolders.add(folder.toRealPath())) {
      return;
    }
    try (Stream<Path> children = Files.list(folder)) {
      for (Path child : children.sorted().toList()) {
        String name = child.toString();
        if (Files.isDirectory(child) || !countAndSkipByName(name)) {
          readPath(child, expectationOf(name));
        }
      }
    }
  }

  /**
   * Counts a file towards the limit. If its name shows that it is a log or macOS metadata, records
   * it as skipped and returns true. The content would not show that, because logs can be JSON too.
   */
  private boolean countAndSkipByName(String name) {
    limits.objects().add(1);
    boolean isLog = LOG_NAME.matcher(name).find();
    boolean isSkipped = isLog || MACOS_METADATA.matcher(name).find();
    if (isSkipped) {
      problems.add(Level.SKIPPED, name, isLog ? "log files" : "macOS metadata");
    }
    return isSkipped;
  }

  private static Expectation expectationOf(String name) {
    return DATA_NAME.matcher(name).find() ? Expectation.DATA : Expectation.NONE;
  }

  private static Level levelOf(Expectation expectation) {
    return expectation == Expectation.NONE ? Level.SKIPPED : Level.UNREADABLE;
  }

  /**
   * Reads a file or archive. It leaves the source open, because that may be an enclosing archive.
   *
   * @param depth the number of archives and compressions around the source
   */
  private void readStream(String name, InputStream source, Expectation expectation, int depth) {
    try (var bytes = new BufferedInputStream(limits.archives().counting(source))) {
      bytes.mark(SIGNATURE_LENGTH);
      byte[] start = bytes.readNBytes(SIGNATURE_LENGTH);
      bytes.reset();
      if (depth > MAX_ARCHIVE_DEPTH) {
        throw new UnreadableException("archives are nested too deeply; extract the outer ones");
      } else if (GzipCompressorInputStream.matches(start, start.length)) {
        try (var content =
            GzipCompressorInputStream.builder()
                .setInputStream(bytes)
                .setDecompressConcatenated(true)
                .get()) {
          readStream(name, content, expectation, depth + 1);
        }
      } else if (TarArchiveInputStream.matches(start, start.length)) {
        readArchive(name, new TarArchiveInputStream(bytes, "UTF-8"), bytes, depth);
      } else if (ZipArchiveInputStream.matches(start, start.length)) {
        readArchive(name, new ZipEntries(bytes), bytes, depth);
      } else {
        readText(name, bytes, expectation);
      }
    } catch (UnreadableException e) {
      problems.add(levelOf(expectation), name, String.valueOf(e.getMessage()));
    } catch (IOException e) {
      problems.add(
          Level.UNREADABLE, name, e instanceof EOFException ? "truncated" : Errors.describe(e));
    }
  }

  private void readText(String name, InputStream bytes, Expectation expectation)
      throws IOException {
    var sections = new Sections(limits.text().counting(bytes));
    new DumpFile(name, expectation, sections, sink, limits.objects(), problems).read();
  }

  private void readArchive(String name, ArchiveInputStream<?> archive, InputStream bytes, int depth)
      throws IOException {
    try (archive) {
      for (ArchiveEntry entry = archive.getNextEntry();
          entry != null;
          entry = archive.getNextEntry()) {
        String entryName = name + "/" + entry.getName();
        boolean isLink =
            entry instanceof TarArchiveEntry tar && (tar.isLink() || tar.isSymbolicLink());
        if (isLink) {
          problems.add(Level.SKIPPED, entryName, "links in an archive");
        } else if (!entry.isDirectory() && !countAndSkipByName(entryName)) {
          readStream(entryName, archive, expectationOf(entryName), depth + 1);
        }
      }
      // Read to the end, so that an enclosing gzip stream verifies its checksum.
      bytes.transferTo(OutputStream.nullOutputStream());
    }
  }
}
