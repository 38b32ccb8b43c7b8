package io.github.csihealth.model;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * The problems found while parsing one object. Each is listed once, however often its field is
 * read.
 */
final class JsonProblems {

  private final List<String> inOrder = new ArrayList<>();
  private final Set<String> known = new HashSet<>();

  void add(String problem) {
    if (known.add(problem)) {
      inOrder.add(problem);
    }
  }

  /** Returns a view, which also shows the problems that are added later. */
  List<String> asList() {
    return inOrder;
  }
}
