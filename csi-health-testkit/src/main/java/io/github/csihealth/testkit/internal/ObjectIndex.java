package io.github.csihealth.testkit.internal;

import com.fasterxml.jackson.databind.JsonNode;

/**
 * Follows the objects of an {@code InMemoryApiServer}, so that a fake need not read all of them in
 * each poll. The server reports an update as the removal of the old object, and then the addition
 * of the new one. It calls these methods while it holds its lock. They must not change the object
 * or the server.
 */
public interface ObjectIndex {

  /**
   * Records an object that is now stored.
   *
   * @param resource its plural name, with the API group if it has one, such as {@code jobs.batch}
   */
  void add(String resource, JsonNode object);

  /** Forgets an object that was passed to {@link #add}. */
  void remove(String resource, JsonNode object);
}
