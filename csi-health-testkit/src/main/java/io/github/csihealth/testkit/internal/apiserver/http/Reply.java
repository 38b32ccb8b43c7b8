package io.github.csihealth.testkit.internal.apiserver.http;

import com.fasterxml.jackson.databind.JsonNode;
import io.github.csihealth.testkit.internal.apiserver.base.ApiException;
import io.github.csihealth.testkit.internal.apiserver.base.Json;

/** What the server sends back: one answer, or the events of a watch. */
public sealed interface Reply permits Reply.Answer, Watch {

  int code();

  /**
   * An answer.
   *
   * @param body JSON; a text node stands for plain text
   */
  record Answer(int code, JsonNode body) implements Reply {

    static Answer ok(JsonNode body) {
      return new Answer(200, body);
    }

    static Answer refusal(ApiException refusal) {
      return new Answer(refusal.code(), refusal.toStatus());
    }

    public String text() {
      return body.isTextual() ? body.textValue() : Json.write(body);
    }
  }
}
