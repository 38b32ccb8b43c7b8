package io.github.csihealth.examples.monitor.status.source.dump;

import com.fasterxml.jackson.databind.JsonNode;

/** Receives the objects of a dump one by one. Each has a name, but may lack a kind. */
public interface ObjectSink {

  void put(JsonNode object);

  /** The last version of an object that a saved watch reports as deleted. */
  void putDeleted(JsonNode object);

  /** The dump has a list of this kind, which may be empty. */
  void listed(String kind);
}
