package io.github.csihealth.examples.monitor.status.inventory;

import com.google.common.collect.Iterables;
import com.google.common.collect.Lists;
import io.github.csihealth.model.Pod;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * A gap in the report: something that could not be determined.
 *
 * @param text the message, with the first few subjects and the next step
 * @param subjects all affected objects
 */
public record Gap(Cause cause, String text, List<Subject> subjects) {

  /** How many objects the text of a gap names. It only counts the others. */
  public static final int MAX_NAMES = 3;

  /**
   * An object that a gap affects.
   *
   * @param message details about this object alone; may be empty
   */
  public record Subject(Kind kind, String namespace, String name, String message) {

    private Subject(Kind kind, String namespace, String name) {
      this(kind, namespace, name, /* message= */ "");
    }

    public static Subject of(ClaimEntry entry) {
      return ofClaim(entry.claim().namespace(), entry.claim().name());
    }

    public static Subject of(Pod pod) {
      return new Subject(Kind.POD, pod.namespace(), pod.name());
    }

    public static Subject of(Condition condition) {
      return new Subject(condition.kind(), condition.namespace(), condition.name());
    }

    public static Subject ofClaim(String namespace, String name) {
      return new Subject(Kind.CLAIM, namespace, name);
    }

    public static Subject ofNode(String name) {
      return new Subject(Kind.NODE, /* namespace= */ "", name);
    }

    public Subject withMessage(String message) {
      return new Subject(kind, namespace, name, message);
    }

    public String fullName() {
      return namespace.isEmpty() ? name : namespace + "/" + name;
    }
  }

  public static Gap of(Cause cause, String text) {
    return new Gap(cause, text, List.of());
  }

  /** Returns a gap with the text of its cause; empty if there are no subjects. */
  public static Optional<Gap> about(Cause cause, Stream<Subject> subjects) {
    return about(cause, subjects, cause.text());
  }

  /**
   * Returns a gap whose text names the subjects in place of <code>{subjects}</code>; empty if there
   * are none.
   */
  public static Optional<Gap> about(Cause cause, Stream<Subject> subjects, String text) {
    List<Subject> all = subjects.distinct().toList();
    if (all.isEmpty()) {
      return Optional.empty();
    }
    String names = abbreviate(Lists.transform(all, Subject::fullName));
    return Optional.of(new Gap(cause, text.replace("{subjects}", names), all));
  }

  /** Formats names like "a, b, c and 7 more". */
  public static String abbreviate(List<String> names) {
    return String.join(", ", Iterables.limit(names, MAX_NAMES))
        + (names.size() > MAX_NAMES ? " and " + (names.size() - MAX_NAMES) + " more" : "");
  }

  /** The JSON output, without empty fields. */
  public List<Map<String, String>> details() {
    return Lists.transform(subjects, this::detailsOf);
  }

  private Map<String, String> detailsOf(Subject subject) {
    var fields = new LinkedHashMap<String, String>();
    fields.put("cause", cause.key());
    fields.put("kind", subject.kind.text());
    fields.put("namespace", subject.namespace);
    fields.put("name", subject.name);
    fields.put("message", subject.message);
    fields.values().removeIf(String::isEmpty);
    return fields;
  }
}
