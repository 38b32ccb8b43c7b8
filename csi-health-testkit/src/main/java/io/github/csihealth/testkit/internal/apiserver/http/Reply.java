package io.github.csihealth.testkit.internal.apiserver.http;

import static java.net.HttpURLConnection.HTTP_OK;

import com.fasterxml.jackson.databind.JsonNode;
import io.github.csihealth.testkit.internal.apiserver.base.ApiException;
import io.github.csihealth.testkit.internal.apiserver.base.Json;

/** The response to a request: a single body, or the event stream of a watch. */
public sealed interface Reply permits Reply.Answer, Watch {

  /** The status code that is recorded for a request without a response. */
  int NO_RESPONSE = 0;

  /** Returns the HTTP status code. */
  int code();

  /**
   * A response with a single body.
   *
   * @param body the JSON to send. A text node is sent as plain text, without quotation marks
   */
  record Answer(int code, JsonNode body) implements Reply {

    static Answer ok(JsonNode body) {
      return new Answer(HTTP_OK, body);
    }

    static Answer error(ApiException error) {
      return new Answer(error.code(), error.toStatus());
    }

    public String text() {
      return body.isTextual() ? body.textValue() : Json.write(body);
    }
  }
}
