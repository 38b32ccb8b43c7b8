package io.github.csihealth.testkit.apiserver.real;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.github.csihealth.testkit.apiserver.Rest;
import io.github.csihealth.testkit.apiserver.real.RandomLifecycle.Kind;
import io.github.csihealth.testkit.apiserver.real.RandomLifecycle.Step;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Plays a {@link RandomLifecycle} on the fake and on a real server. It compares the responses, the
 * stored objects, and the events of a watch with a selector.
 */
final class LifecycleComparison {
  private static final int STEPS = 30;

  private LifecycleComparison() {}

  static void compare(Rest fakeServer, Rest realServer, Kind kind, int seed) {
    var lifecycle = new RandomLifecycle(seed, kind);
    var history = new StringBuilder(kind + " after");
    try (var fake = new Side(fakeServer, kind, lifecycle);
        var real = new Side(realServer, kind, lifecycle)) {
      for (int i = 0; i < STEPS; i++) {
        Step step = lifecycle.next();
        history.append('\n').append(step);
        assertThat(fake.play(step)).as(history::toString).isEqualTo(real.play(step));
      }
      // A real server first marks each pod as Terminating. The fake has no graceful deletion.
      if (kind != Kind.POD) {
        assertThat(fake.finishAndReadEvents())
            .as(history::toString)
            .containsExactlyElementsOf(real.finishAndReadEvents());
      }
    }
  }

  private record Outcome(int code, List<String> causes, List<String> stored) {}

  /** One of the two servers. */
  private static final class Side implements AutoCloseable {
    private final Rest server;
    private final Kind kind;
    private final RandomLifecycle lifecycle;
    private final Rest.Watch watch;
    private final Map<String, JsonNode> lastMetadata = new HashMap<>();
    private final List<String> uids = new ArrayList<>();

    Side(Rest server, Kind kind, RandomLifecycle lifecycle) {
      this.server = server;
      this.kind = kind;
      this.lifecycle = lifecycle;
      watch = server.watch(kind.collection() + "?watch=true&" + lifecycle.selector());
    }

    @Override
    public void close() {
      watch.cancel();
    }

    Outcome play(Step step) {
      Rest.Answer response =
          server.send(
              step.method(),
              fillInIdentity(step, step.path()),
              step.contentType(),
              fillInIdentity(step, step.body()));
      return new Outcome(
          response.code(),
          response.distinctCauses(),
          lifecycle.names().stream().map(this::readAndRemember).toList());
    }

    private String fillInIdentity(Step step, String text) {
      JsonNode last = lastMetadata.getOrDefault(step.name(), Rest.json("{}"));
      return text.replace("$UID", last.path("uid").asText("unknown"))
          .replace("$VERSION", last.path("resourceVersion").asText("1"));
    }

    private String readAndRemember(String name) {
      Rest.Answer response = server.get(kind.collection() + "/" + name);
      if (response.code() == 404) {
        return "gone";
      }
      lastMetadata.put(name, response.json().path("metadata"));
      return describe(response.json());
    }

    /**
     * Creates a last object, and returns the watch events up to that creation. It omits those that
     * changed only the managed fields.
     */
    List<String> finishAndReadEvents() {
      Step last = lifecycle.createLast();
      assertThat(play(last).code()).isEqualTo(201);
      var events = new ArrayList<String>();
      var states = new HashMap<String, String>();
      long version = 0;
      while (!states.containsKey(last.name())) {
        JsonNode event = watch.next();
        JsonNode metadata = event.at("/object/metadata");
        assertThat(metadata.path("resourceVersion").asLong())
            .as("%s", event)
            .isGreaterThan(version);
        version = metadata.path("resourceVersion").asLong();
        String type = event.path("type").asText();
        String state = describe(event.path("object"));
        String previous = states.put(metadata.path("name").asText(), state);
        if (!type.equals("MODIFIED") || !state.equals(previous)) {
          events.add(type + " " + state);
        }
      }
      return events;
    }

    /** UIDs differ between the servers, so this numbers them in the order of their appearance. */
    private String describe(JsonNode object) {
      JsonNode metadata = object.path("metadata");
      String uid = metadata.path("uid").asText();
      if (!uids.contains(uid)) {
        uids.add(uid);
      }
      boolean hasGeneration = kind == Kind.BUDGET || kind == Kind.WIDGET;
      return "%s (object %s), tier %s, applied %s, finalizers %s, Terminating %s, generation %s"
          .formatted(
              metadata.path("name"),
              uids.indexOf(uid),
              metadata.at("/labels/tier"),
              metadata.at("/labels/applied"),
              metadata.path("finalizers"),
              metadata.has("deletionTimestamp"),
              hasGeneration ? metadata.path("generation") : "");
    }
  }
}
