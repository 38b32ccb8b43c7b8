package io.github.csihealth.examples.monitor.kubernetes;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.base.CharMatcher;
import com.google.common.collect.Iterables;
import io.github.csihealth.examples.monitor.base.ExitException;
import io.github.csihealth.examples.monitor.base.ExitException.Code;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Looks up entries in a list of kubeconfig files, as kubectl does: the first file that defines a
 * context, cluster or user name wins.
 *
 * <p>Each lookup reads the files again, because credentials and certificates are rotated. Instances
 * are thread-safe.
 */
final class KubeconfigFiles {

  /** The fields whose paths may be relative to the directory of their kubeconfig file. */
  private static final List<String> PATH_FIELDS =
      List.of("certificate-authority", "client-certificate", "client-key", "tokenFile");

  /** The fields in Base64, which may be wrapped over lines. */
  private static final List<String> BASE64_FIELDS =
      List.of("certificate-authority-data", "client-certificate-data", "client-key-data");

  /** A copy of an entry, and the file that defines it. */
  private record Entry(Path file, ObjectNode value) {}

  private record ParsedFile(KubeconfigText text, JsonNode tree) {}

  private final List<Path> files;
  private final Map<Path, ParsedFile> cache = new ConcurrentHashMap<>();

  KubeconfigFiles(List<Path> files) {
    this.files = files;
  }

  /** Returns the first {@code current-context} that a file sets. */
  String currentContext() throws ExitException {
    for (Path file : files) {
      String current = read(file).path("current-context").asText();
      if (!current.isEmpty()) {
        return current;
      }
    }
    throw usageError("has no current-context: set one with kubectl config use-context");
  }

  /**
   * Returns a normalized copy of an entry, which the caller may change.
   *
   * @param kind {@code context}, {@code cluster} or {@code user}
   */
  ObjectNode get(String kind, String name) throws ExitException {
    Entry entry = locate(kind, name);
    ObjectNode fields = entry.value();
    unwrapBase64(fields);
    // As in Go, an empty string counts as absent.
    Iterables.removeIf(fields, value -> "".equals(value.textValue()));
    makePathsAbsolute(fields, entry.file());
    return fields;
  }

  /** Returns the file that defines an entry. */
  Path fileOf(String kind, String name) throws ExitException {
    return locate(kind, name).file();
  }

  /** Returns an entry of one parsed file, without copying or normalizing it. */
  static Optional<ObjectNode> findIn(JsonNode kubeconfig, String kind, String name) {
    for (JsonNode each : kubeconfig.path(kind + "s")) {
      if (each.path("name").asText().equals(name) && each.get(kind) instanceof ObjectNode found) {
        return Optional.of(found);
      }
    }
    return Optional.empty();
  }

  private Entry locate(String kind, String name) throws ExitException {
    for (Path file : files) {
      Optional<ObjectNode> found = findIn(read(file), kind, name);
      if (found.isPresent()) {
        return new Entry(file, found.get().deepCopy());
      }
    }
    throw usageError("has no %s '%s'".formatted(kind, name));
  }

  /** Removes whitespace from Base64. These fields also accept raw PEM, which keeps its lines. */
  private static void unwrapBase64(ObjectNode fields) {
    for (String field : BASE64_FIELDS) {
      String text = fields.path(field).asText();
      boolean isPem = text.contains("-----BEGIN ");
      if (fields.hasNonNull(field) && !isPem) {
        fields.put(field, CharMatcher.whitespace().removeFrom(text));
      }
    }
  }

  private static void makePathsAbsolute(ObjectNode fields, Path file) {
    for (String field : PATH_FIELDS) {
      if (fields.hasNonNull(field)) {
        fields.put(field, resolveBeside(file, fields.get(field).asText()));
      }
    }
    // A plugin's command without a slash is not a path. It is searched on the PATH.
    String command = fields.path("exec").path("command").asText();
    if (command.contains("/")) {
      fields.withObject("/exec").put("command", resolveBeside(file, command));
    }
  }

  private static String resolveBeside(Path file, String path) {
    return file.toAbsolutePath().resolveSibling(path).toString();
  }

  /** Rereads a file, and parses it again if it has changed. Do not modify the result. */
  private JsonNode read(Path file) {
    try {
      KubeconfigText text = KubeconfigText.read(file);
      ParsedFile parsed = cache.get(file);
      if (parsed == null || !parsed.text().equals(text)) {
        parsed = new ParsedFile(text, text.parse());
        cache.put(file, parsed);
      }
      return parsed.tree();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private ExitException usageError(String problem) {
    String names = files.size() == 1 ? files.get(0).toString() : files.toString();
    return new ExitException(Code.USAGE, "the kubeconfig " + names + " " + problem);
  }
}
