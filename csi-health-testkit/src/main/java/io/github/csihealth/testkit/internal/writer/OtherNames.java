package io.github.csihealth.testkit.internal.writer;

import java.util.List;

/**
 * The names of the entries beside the entry under test. An object may begin with the first three.
 *
 * @param addedConcurrently the name of an entry that only a concurrent write adds
 */
public record OtherNames(String first, String second, String third, String addedConcurrently) {

  /** Takes the first four of these names. */
  static OtherNames firstOf(List<String> names) {
    return new OtherNames(names.get(0), names.get(1), names.get(2), names.get(3));
  }

  List<String> all() {
    return List.of(first, second, third, addedConcurrently);
  }
}
