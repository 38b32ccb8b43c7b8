package io.github.csihealth.csi.internal.poll;

import static java.util.stream.Collectors.joining;

import com.google.common.base.Strings;
import io.github.csihealth.csi.internal.causes.Causes;
import io.github.csihealth.csi.internal.redact.Redactor;
import io.grpc.Status;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Summarizes the problems of a poll in one short line, however many volumes they concern. */
public final class Problems {

  /** How many volumes with the same problem are named. */
  private static final int NAMED = 3;

  /**
   * The longest total length of the volume IDs in a problem. Above it, only the first volume is
   * named, to leave room for the cause.
   */
  private static final int MAX_NAMES_LENGTH = 60;

  private static final int MAX_LENGTH = 300;
  private static final Pattern BREAKS = Pattern.compile("[\\p{Cc}\\p{Z}]+");

  /**
   * Matches gRPC's description of a client-side timeout. That text is replaced, because it contains
   * timings and the stack trace of a failed connection.
   */
  private static final Pattern LOCAL_TIMEOUT =
      Pattern.compile("(ClientCall started after )?CallOptions deadline");

  private static final Pattern CONNECTION_FAILURE =
      Pattern.compile("Last Pick Failure=.*?cause=[\\w.$]+: (.*)");

  /**
   * The key that groups problems. Each group is reported once, with the detail of its first
   * problem.
   */
  private record Kind(String call, String what) {}

  private record Group(String detail, List<String> volumes) {}

  private final Map<Kind, Group> groups = new LinkedHashMap<>();
  private final Set<Map.Entry<String, String>> secrets = new HashSet<>();

  /** Redacts these secrets from the problems of this poll. */
  public void hide(Map<String, String> secrets) {
    this.secrets.addAll(secrets.entrySet());
  }

  /** Adds the problems and the secrets of a part of this poll. */
  void addAll(Problems part) {
    secrets.addAll(part.secrets);
    part.groups.forEach(
        (kind, group) ->
            put(kind.call, kind.what, group.detail, group.volumes.toArray(String[]::new)));
  }

  public void add(String what) {
    add(what, "");
  }

  /** Adds a problem, with the volumes that it affects, if any. */
  public void add(String call, String what, String... volumes) {
    put(call, what, "", volumes);
  }

  public void add(String call, Status status, String... volumes) {
    Throwable cause = status.getCause();
    String detail =
        Stream.of(description(status), cause == null ? null : Causes.rootOf(cause).getMessage())
            .filter(Objects::nonNull)
            .distinct()
            .collect(joining(": "));
    put(call, status.getCode().name(), detail, volumes);
  }

  public void add(String call, RuntimeException thrown, String... volumes) {
    put(call, thrown.getClass().getName(), Strings.nullToEmpty(thrown.getMessage()), volumes);
  }

  private static @Nullable String description(Status status) {
    String text = status.getDescription();
    if (text == null || !LOCAL_TIMEOUT.matcher(text).lookingAt()) {
      return text;
    }
    Matcher failure = CONNECTION_FAILURE.matcher(text);
    return failure.find()
        ? "the driver is unreachable: " + failure.group(1)
        : "no response within the timeout";
  }

  private void put(String call, String what, String detail, String[] volumes) {
    groups
        .computeIfAbsent(new Kind(call, what), kind -> new Group(detail, new ArrayList<>()))
        .volumes
        .addAll(Arrays.asList(volumes));
  }

  /**
   * Ends the poll, and returns the summary of its problems, or empty if it had none. Clears the
   * problems and secrets for the next poll.
   */
  public Optional<String> end() {
    Optional<String> text =
        groups.entrySet().stream()
            .map(entry -> text(entry.getKey(), entry.getValue()))
            .reduce((one, other) -> one + "; " + other)
            .map(all -> Redactor.ofEntries(secrets).apply(all));
    groups.clear();
    secrets.clear();
    // Truncate after redacting, because a truncated secret might not be recognized.
    return text.map(Problems::shortLine);
  }

  private static String shortLine(String text) {
    String line = BREAKS.matcher(text).replaceAll(" ");
    if (line.length() <= MAX_LENGTH) {
      return line;
    }
    int end = MAX_LENGTH - "...".length();
    return line.substring(0, Character.isLowSurrogate(line.charAt(end)) ? end - 1 : end) + "...";
  }

  private static String text(Kind kind, Group group) {
    List<String> volumes = group.volumes;
    int named =
        volumes.stream().limit(NAMED).mapToInt(String::length).sum() > MAX_NAMES_LENGTH ? 1 : NAMED;
    return kind.call
        + (volumes.isEmpty() ? "" : " for volume ")
        + volumes.stream().limit(named).collect(joining(", "))
        + (volumes.size() > named ? " and " + (volumes.size() - named) + " more" : "")
        + (kind.what.isEmpty() ? "" : ": " + kind.what)
        + (group.detail.isEmpty() ? "" : ": " + group.detail);
  }
}
