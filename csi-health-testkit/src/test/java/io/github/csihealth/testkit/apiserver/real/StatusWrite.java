package io.github.csihealth.testkit.apiserver.real;

import com.fasterxml.jackson.databind.JsonNode;

/**
 * A write to the status subresource of an object.
 *
 * @param body a patch of the content type. A PUT sends the stored object with this merge patch
 *     applied
 */
record StatusWrite(String method, String contentType, JsonNode body) {
  /** In a body, stands for the UID that the object has on the server that gets the write. */
  static final String CURRENT_UID = "$UID";

  /** In a body, stands for the object's resource version on the server that gets the write. */
  static final String CURRENT_VERSION = "$VERSION";

  static StatusWrite patch(String contentType, JsonNode body) {
    return new StatusWrite("PATCH", contentType, body);
  }
}
