package io.github.csihealth.csi.internal.poll;

import static java.util.stream.Collectors.joining;

import com.google.common.base.Strings;
import com.google.common.collect.Sets;
import io.github.csihealth.csi.internal.causes.Causes;
import io.github.csihealth.csi.internal.redact.Redactor;
import io.grpc.Status;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumSet;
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

/**
 * Summarizes the problems of a poll in one short line, however many volumes they concern. Each kind
 * of problem appears once, as in {@code ControllerGetVolumeHealth for volume a, b, c and 7 more:
 * UNAVAILABLE: no route}. The parts are the subject, the volumes, what went wrong, and a detail.
 */
public final class Problems {

  /** How many volumes with the same problem are named. */
  private static final int MAX_NAMED_VOLUMES = 3;

  /**
   * The longest total length of the volume IDs in a problem. Above it, only the first volume is
   * named, to leave room for the cause.
   */
  private static final int MAX_NAMES_LENGTH = 60;

  private static final int MAX_LENGTH = 300;

  /** Matches a run of control characters, spaces and line breaks. */
  private static final Pattern BREAKS = Pattern.compile("[\\p{Cc}\\p{Z}]+");

  /**
   * Matches gRPC's description of a client-side timeout. That text is replaced, because it contains
   * timings and the stack trace of a failed connection.
   */
  private static final Pattern LOCAL_TIMEOUT =
      Pattern.compile("(ClientCall started after )?CallOptions deadline");

  /** Finds the cause of a failed connection in gRPC's description of a client-side timeout. */
  private static final Pattern CONNECTION_FAILURE =
      Pattern.compile("Last Pick Failure=.*?cause=[\\w.$]+: (.*)");

  /**
   * The key that groups problems. Each group is reported once, with the detail of its first
   * problem.
   *
   * @param subject what the problem is about: an RPC, a callback, or a phrase such as "no report"
   * @param what what went wrong, such as a status code. It is empty if the subject says it all
   */
  private record Kind(String subject, String what) {}

  private record Group(String detail, List<String> volumes) {}

  /**
   * The problems of a poll that has ended.
   *
   * @param text the problems in one line, or empty if the poll had none
   * @param codes the status codes of the failed calls among the problems
   */
  public record Summary(Optional<String> text, Set<Status.Code> codes) {
    static final Summary NONE = new Summary(Optional.empty(), Set.of());
  }

  private final Map<Kind, Group> groups = new LinkedHashMap<>();
  private final Set<Status.Code> codes = EnumSet.noneOf(Status.Code.class);

  /**
   * The secrets to redact. This is not a map, because each call can have its own value for a key.
   */
  private final Set<Map.Entry<String, String>> secrets = new HashSet<>();

  /** Redacts these secrets from the problems of this poll. */
  public void addSecretsToRedact(Map<String, String> secrets) {
    this.secrets.addAll(secrets.entrySet());
  }

  /** Adds the problems and the secrets of a part of this poll. */
  void addAll(Problems part) {
    secrets.addAll(part.secrets);
    codes.addAll(part.codes);
    part.groups.forEach((kind, group) ->
        put(kind.subject, kind.what, group.detail, group.volumes.toArray(String[]::new)));
  }

  /** Adds a problem that one sentence describes, and that affects no particular volume. */
  public void add(String sentence) {
    add(sentence, /* what= */ "");
  }

  /** Adds a problem, with the volumes that it affects, if any. */
  public void add(String subject, String what, String... volumes) {
    put(subject, what, /* detail= */ "", volumes);
  }

  /** Adds a failed call, with the volumes that it affects, if any. */
  public void add(String subject, Status status, String... volumes) {
    Throwable cause = status.getCause();
    String rootMessage = cause == null ? null : Causes.rootOf(cause).getMessage();
    String detail =
        Stream.of(description(status), rootMessage)
            .filter(Objects::nonNull)
            .distinct()
            .collect(joining(": "));
    put(subject, status.getCode().name(), detail, volumes);
    codes.add(status.getCode());
  }

  /** Adds an exception from the user's code, with the volumes that it affects, if any. */
  public void add(String subject, RuntimeException thrown, String... volumes) {
    put(subject, thrown.getClass().getName(), Strings.nullToEmpty(thrown.getMessage()), volumes);
  }

  /** Returns the description of a status, with a shorter text for a client-side timeout. */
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

  private void put(String subject, String what, String detail, String[] volumes) {
    groups
        .computeIfAbsent(new Kind(subject, what), kind -> new Group(detail, new ArrayList<>()))
        .volumes
        .addAll(Arrays.asList(volumes));
  }

  /** Ends the poll, and returns its summary. Clears the problems and secrets for the next poll. */
  public Summary summarizeAndClear() {
    Optional<String> text =
        groups.entrySet().stream()
            .map(entry -> formatProblem(entry.getKey(), entry.getValue()))
            .reduce((one, other) -> one + "; " + other)
            .map(all -> Redactor.ofEntries(secrets).apply(all));
    // Truncate after redacting, because a truncated secret might not be recognized.
    var summary = new Summary(text.map(Problems::shortLine), Sets.immutableEnumSet(codes));
    groups.clear();
    codes.clear();
    secrets.clear();
    return summary;
  }

  /** Returns the text as one line, truncated to {@link #MAX_LENGTH} characters. */
  private static String shortLine(String text) {
    String line = BREAKS.matcher(text).replaceAll(" ");
    if (line.length() <= MAX_LENGTH) {
      return line;
    }
    int end = MAX_LENGTH - "...".length();
    if (Character.isLowSurrogate(line.charAt(end))) {
      end--; // Do not split a surrogate pair.
    }
    return line.substring(0, end) + "...";
  }

  private static String formatProblem(Kind kind, Group group) {
    var text = new StringBuilder(kind.subject);
    if (!group.volumes.isEmpty()) {
      text.append(" for volume ").append(formatVolumes(group.volumes));
    }
    if (!kind.what.isEmpty()) {
      text.append(": ").append(kind.what);
    }
    if (!group.detail.isEmpty()) {
      text.append(": ").append(group.detail);
    }
    return text.toString();
  }

  /** Names the first few volumes, and counts the others. */
  private static String formatVolumes(List<String> volumes) {
    int namesLength = volumes.stream().limit(MAX_NAMED_VOLUMES).mapToInt(String::length).sum();
    int maxNamed = namesLength > MAX_NAMES_LENGTH ? 1 : MAX_NAMED_VOLUMES;
    String names = volumes.stream().limit(maxNamed).collect(joining(", "));
    if (volumes.size() <= maxNamed) {
      return names;
    }
    return names + " and " + (volumes.size() - maxNamed) + " more";
  }
}
