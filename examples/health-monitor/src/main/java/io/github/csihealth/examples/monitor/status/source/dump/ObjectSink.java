package io.github.csihealth.examples.monitor.status.source.dump;

import com.fasterxml.jackson.databind.JsonNode;

/** Receives the objects of a dump one by one. Each has a name, but may lack a kind. */
public interface ObjectSink {

  /** Receives an object that exists. */
  void put(JsonNode object);

  /** Receives the last version of an object that a saved watch reports as deleted. */
  void putDeleted(JsonNode object);

  /** Receives the kind of the items of a list in the dump, even if the list has no items. */
  void onList(String kind);
}
