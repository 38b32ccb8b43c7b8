package io.github.csihealth.examples.monitor.status.report;

import com.google.common.collect.Lists;
import io.github.csihealth.examples.monitor.status.inventory.Cause;
import io.github.csihealth.examples.monitor.status.inventory.Gap;
import io.github.csihealth.examples.monitor.status.inventory.Gap.Subject;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiFunction;
import java.util.function.Function;

/**
 * Collects the PVCs or pods that no monitor verifies, and groups them into a gap for each cause.
 */
final class UnverifiedObjects<T> {

  private record Entry<T>(T object, Unverified why) {}

  private final Map<Cause, List<Entry<T>>> byCause = new EnumMap<>(Cause.class);
  private final Function<T, Subject> subjectOf;

  UnverifiedObjects(Function<T, Subject> subjectOf) {
    this.subjectOf = subjectOf;
  }

  void add(T object, Unverified why) {
    getOrCreateEntries(why.cause()).add(new Entry<>(object, why));
  }

  void addAll(UnverifiedObjects<T> other) {
    other.byCause.forEach((cause, entries) -> getOrCreateEntries(cause).addAll(entries));
  }

  /**
   * Returns a gap for each cause. Add no objects afterwards: to save memory, the subjects of a gap
   * are a view.
   *
   * @param headline returns the start of a gap's text, given its cause and its number of objects
   */
  List<Gap> toGaps(BiFunction<Cause, Integer, String> headline) {
    var gaps = new ArrayList<Gap>();
    byCause.forEach(
        (cause, entries) -> gaps.add(toGap(cause, entries, headline.apply(cause, entries.size()))));
    return gaps;
  }

  private Gap toGap(Cause cause, List<Entry<T>> entries, String headline) {
    List<Subject> subjects = Lists.transform(entries, this::toSubject);
    String names = Gap.abbreviate(Lists.transform(subjects, Subject::fullName));
    String nodes = abbreviate(entries, Unverified::node);
    String details = abbreviate(entries, Unverified::detail);
    String text = "%s: %s. %s".formatted(headline, names, cause.explain(nodes, details));
    return new Gap(cause, text, subjects);
  }

  private Subject toSubject(Entry<T> entry) {
    return subjectOf.apply(entry.object).withMessage(entry.why.detail());
  }

  private String abbreviate(List<Entry<T>> entries, Function<Unverified, String> field) {
    return Gap.abbreviate(entries.stream().map(Entry::why).map(field).distinct().toList());
  }

  private List<Entry<T>> getOrCreateEntries(Cause cause) {
    return byCause.computeIfAbsent(cause, _ -> new ArrayList<>());
  }
}
