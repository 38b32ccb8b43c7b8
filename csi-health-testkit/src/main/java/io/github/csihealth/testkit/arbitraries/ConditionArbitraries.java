package io.github.csihealth.testkit.arbitraries;

import io.github.csihealth.model.AccessMode;
import io.github.csihealth.model.HealthCondition;
import io.github.csihealth.model.StorageHealthCondition;
import io.github.csihealth.model.StorageHealthStatusType;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthStatusType;
import io.github.csihealth.model.VolumeMode;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Combinators;
import net.jqwik.api.Tuple;

/**
 * Generates conditions and lists of them. Values are valid or invalid by construction, so shrinking
 * cannot change that.
 *
 * @param templates conditions with a status and modes, but no texts
 * @param withEachStatus copies a condition once for each recognized status
 * @param unknown creates a condition with this unrecognized status
 */
record ConditionArbitraries<C extends HealthCondition<C>>(
    TextLimit limits,
    Arbitrary<C> templates,
    Function<C, List<C>> withEachStatus,
    Function<String, C> unknown) {

  static final int MAX_SIZE = 16;

  static ConditionArbitraries<VolumeHealthCondition> volume(TextLimit limits) {
    var statuses =
        List.of(
            VolumeHealthStatusType.DEGRADED,
            VolumeHealthStatusType.INACCESSIBLE,
            VolumeHealthStatusType.DATA_LOSS);
    return new ConditionArbitraries<VolumeHealthCondition>(
        limits,
        Arbitraries.of(statuses).map(status -> new VolumeHealthCondition(status, "", "")),
        c ->
            statuses.stream()
                .map(status -> new VolumeHealthCondition(status, c.reason(), c.message()))
                .toList(),
        text -> new VolumeHealthCondition(VolumeHealthStatusType.UNKNOWN, "Unplugged", "", text));
  }

  static ConditionArbitraries<StorageHealthCondition> storage(TextLimit limits) {
    var statuses =
        List.of(
            StorageHealthStatusType.STORAGE_DEGRADED, StorageHealthStatusType.STORAGE_UNREACHABLE);
    return new ConditionArbitraries<StorageHealthCondition>(
        limits,
        Arbitraries.of(statuses.stream().flatMap(status -> withModes(status, limits)).toList()),
        c ->
            statuses.stream()
                .map(
                    status ->
                        new StorageHealthCondition(
                            status, c.reason(), c.message(), c.accessMode(), c.volumeMode(), null))
                .toList(),
        text ->
            new StorageHealthCondition(
                StorageHealthStatusType.UNKNOWN, "Unplugged", "", null, null, null, text));
  }

  /** Half have no modes. CSI has both modes or neither; Kubernetes also allows just one. */
  private static Stream<StorageHealthCondition> withModes(
      StorageHealthStatusType status, TextLimit limits) {
    var scoped = new ArrayList<StorageHealthCondition>();
    for (AccessMode access : EnumSet.complementOf(EnumSet.of(AccessMode.UNKNOWN))) {
      for (VolumeMode mode : List.of(VolumeMode.FILESYSTEM, VolumeMode.BLOCK)) {
        scoped.add(new StorageHealthCondition(status, "", "", access, mode, null));
      }
    }
    if (limits == TextLimit.KUBERNETES) {
      scoped.add(
          new StorageHealthCondition(status, "", "", AccessMode.READ_WRITE_MANY, null, null));
      scoped.add(new StorageHealthCondition(status, "", "", null, VolumeMode.BLOCK, null));
    }
    return scoped.stream()
        .flatMap(condition -> Stream.of(new StorageHealthCondition(status, "", ""), condition));
  }

  Arbitrary<C> valid() {
    return withTexts(limits.reasons(), limits.messages());
  }

  Arbitrary<C> invalid() {
    return Arbitraries.oneOf(
        List.of(
            withTexts(limits.invalidReasons(), limits.messages()),
            withTexts(limits.reasons(), limits.invalidMessages()),
            unrecognized()));
  }

  /** {@link ResponseArbitraries} sends a numeric status as that enum number. */
  Arbitrary<C> unrecognized() {
    return Arbitraries.of("Melted", "0", "4", "-1").map(unknown);
  }

  private Arbitrary<C> withTexts(Arbitrary<String> reasons, Arbitrary<String> messages) {
    return Combinators.combine(templates, reasons, messages)
        .as((template, reason, message) -> template.with(reason, message))
        .withoutEdgeCases();
  }

  Arbitrary<List<C>> lists() {
    Arbitrary<Integer> sizes =
        Arbitraries.frequency(
            Tuple.of(2, 0), Tuple.of(3, 1), Tuple.of(3, 2), Tuple.of(3, 3), Tuple.of(1, MAX_SIZE));
    return Combinators.combine(sizes, few(3)).as(this::resize).withoutEdgeCases();
  }

  /** The invalid condition is first, because a status keeps the first of each key. */
  Arbitrary<List<C>> withInvalidCondition() {
    return Combinators.combine(invalid(), few(0))
        .as(ConditionArbitraries::prepend)
        .withoutEdgeCases();
  }

  Arbitrary<List<C>> withDuplicate() {
    return Combinators.combine(few(1), limits.messages())
        .as(
            (list, message) -> {
              C last = list.get(list.size() - 1);
              return prepend(last.with(last.reason(), message), list);
            });
  }

  Arbitrary<List<C>> tooMany() {
    return few(1).map(list -> resize(MAX_SIZE + 1, list));
  }

  Arbitrary<List<C>> invalidLists() {
    return Arbitraries.frequencyOf(
        Tuple.of(3, withInvalidCondition()), Tuple.of(1, withDuplicate()), Tuple.of(1, tooMany()));
  }

  private Arbitrary<List<C>> few(int min) {
    return valid().list().ofMinSize(min).ofMaxSize(3).map(ConditionArbitraries::distinct);
  }

  private List<C> resize(int size, List<C> list) {
    return IntStream.range(0, size)
        .mapToObj(
            i -> i < list.size() ? list.get(i) : list.get(i % list.size()).with("Disk" + i, ""))
        .toList();
  }

  /** The first condition of each key, in the given order. */
  private static <C extends HealthCondition<C>> List<C> distinct(List<C> conditions) {
    var seen = new TreeSet<C>();
    return conditions.stream().filter(seen::add).toList();
  }

  static <T> List<T> prepend(T first, List<T> rest) {
    return Stream.concat(Stream.of(first), rest.stream()).toList();
  }
}
