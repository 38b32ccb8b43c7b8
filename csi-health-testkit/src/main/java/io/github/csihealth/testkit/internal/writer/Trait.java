package io.github.csihealth.testkit.internal.writer;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.function.Consumer;

/** One way in which an object can differ from others, or in which another writer can change it. */
public record Trait(String description, Consumer<ObjectNode> edit) {

  /** Returns a trait that leaves the object as it is. */
  static Trait plain(String description) {
    return new Trait(description, object -> {});
  }
}
