package io.github.csihealth.compatibility;

import com.google.common.collect.LinkedHashMultimap;
import com.google.common.collect.SetMultimap;
import com.google.common.collect.Sets;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Compares two versions of a list that {@link ListedApiTest} writes. */
final class ApiList {

  /** As in {@code record a.Disk(String name, String uid) : Closeable}. */
  private static final Pattern HEADER =
      Pattern.compile("(?<type>.+?)(?:\\((?<components>.*)\\))?(?: : (?<supertypes>.+))?");

  private static final String COMPONENT = "component ";
  private static final String ENUM_CONSTANT = "[A-Z][A-Z0-9_]*";

  /** The enums that may gain constants, as docs/compatibility.md promises. */
  static final Set<String> OPEN_ENUMS =
      Set.of(
          "AccessMode",
          "HealthPlace",
          "KubernetesVersion",
          "StorageHealthStatusType",
          "VolumeHealthStatusType",
          "VolumeMode",
          "ClusterSnapshot.Resource",
          "Decision.Reason",
          "Plan.Reason",
          "ReplacementStep.Kind",
          "Metric",
          "MonitorException.Reason",
          "ContractRule");

  /**
   * What callers rely on, by type. Besides fields, constructors and methods, a type has the entries
   * "its declaration", "supertype Closeable" and, for a record, "component 1, String name".
   */
  private final SetMultimap<String, String> members = LinkedHashMultimap.create();

  /** What users must implement, by type. */
  private final SetMultimap<String, String> abstractMethods = LinkedHashMultimap.create();

  private ApiList(String text) {
    String type = "";
    // The first line is the title.
    for (String line : text.replace("@Deprecated ", "").lines().skip(1).toList()) {
      if (line.startsWith(" ")) {
        addMember(type, line.strip());
      } else if (!line.isEmpty() && !line.startsWith("@Alpha(")) {
        type = addType(line);
      }
    }
  }

  /** The changes that break code which was written for the earlier list. */
  static List<String> breakingChanges(String earlier, String later) {
    var before = new ApiList(earlier);
    var after = new ApiList(later);
    var changes = new ArrayList<String>();
    for (String type : before.members.keySet()) {
      Sets.difference(before.members.get(type), after.members.get(type))
          .forEach(member -> changes.add(type + " has lost " + member));
      Sets.difference(after.abstractMethods.get(type), before.abstractMethods.get(type))
          .forEach(method -> changes.add(type + " has a new abstract method " + method));
      Sets.difference(after.members.get(type), before.members.get(type)).stream()
          .filter(member -> isClosedTo(type, member))
          .forEach(member -> changes.add(type + " is closed, but has gained " + member));
    }
    return changes;
  }

  /** A new component breaks record patterns, and a new constant breaks switch expressions. */
  private static boolean isClosedTo(String type, String member) {
    return member.startsWith(COMPONENT) || (isClosedEnum(type) && member.matches(ENUM_CONSTANT));
  }

  private static boolean isClosedEnum(String type) {
    String name = type.replaceFirst("^[^A-Z]+", ""); // "enum a.Plan.Reason" gives "Plan.Reason".
    return type.contains("enum ") && !OPEN_ENUMS.contains(name);
  }

  /** Returns the type's key in the maps, such as {@code record a.Disk}. */
  private String addType(String line) {
    Matcher header = HEADER.matcher(line);
    if (!header.matches()) {
      throw new IllegalArgumentException("not a type: " + line);
    }
    String type = header.group("type");
    members.put(type, "its declaration");
    if (header.group("supertypes") != null) {
      split(header.group("supertypes")).forEach(name -> members.put(type, "supertype " + name));
    }
    if (header.group("components") != null) {
      addMember(type, "new (" + header.group("components") + ")");
      int position = 0;
      for (String component : split(header.group("components"))) {
        members.put(type, COMPONENT + ++position + ", " + component);
      }
    }
    return type;
  }

  private void addMember(String type, String line) {
    // "new Disk(String name)" becomes "constructor(String)", because parameter names may change.
    String member =
        line.replace("abstract ", "")
            .replaceFirst("\\bnew [\\w.]*", "constructor")
            .replaceAll(" [a-z]\\w*(?=[,)])", "");
    members.put(type, member);
    if (line.contains("abstract ") && usersCanImplement(type)) {
      abstractMethods.put(type, member);
    }
  }

  /** False for sealed types, records, enums and annotations, whose headers begin otherwise. */
  private static boolean usersCanImplement(String type) {
    return type.matches("(class|interface) .*");
  }

  /** Splits at the commas outside of type arguments. */
  private static List<String> split(String list) {
    var parts = new ArrayList<String>();
    int depth = 0;
    int start = 0;
    for (int i = 0; i < list.length(); i++) {
      char c = list.charAt(i);
      if (c == '<') {
        depth++;
      } else if (c == '>') {
        depth--;
      } else if (c == ',' && depth == 0) {
        parts.add(list.substring(start, i));
        start = i + ", ".length();
      }
    }
    parts.add(list.substring(start));
    return parts;
  }
}
