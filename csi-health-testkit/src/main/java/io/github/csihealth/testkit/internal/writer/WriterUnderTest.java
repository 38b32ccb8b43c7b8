package io.github.csihealth.testkit.internal.writer;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.base.Ascii;
import com.google.common.collect.Sets;
import io.github.csihealth.model.HealthCondition;
import io.github.csihealth.model.HealthPatch;
import io.github.csihealth.testkit.internal.apiserver.base.Json;
import io.github.csihealth.testkit.internal.reconciler.Reconciliation;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.Function;

/**
 * Passes an object to a user's patch function, sends the patch, and compares the whole object.
 *
 * @param function gets the JSON of the object, and returns a patch unless there is nothing to write
 * @param contentType returns the Content-Type with which a patch is sent
 */
public record WriterUnderTest<C extends HealthCondition<C>>(
    Target<C> target,
    BiFunction<String, Reconciliation<C>, Optional<HealthPatch>> function,
    Function<HealthPatch, String> contentType) {

  private static final int MAX_VALUE_LENGTH = 300;

  /** Stores one report, while no other writer interferes. */
  public Outcome<C> write(Situation situation, Reconciliation<C> call) {
    return write(situation, call, Optional.empty());
  }

  /**
   * Stores one report despite a concurrent write. If the API server rejects the patch, the function
   * is called once more with the current object, as a client would retry.
   *
   * @param concurrentWrite what another writer does after the function has read the object
   */
  public Outcome<C> writeDespite(
      Situation situation, Reconciliation<C> call, Trait concurrentWrite) {
    return write(situation, call, Optional.of(concurrentWrite));
  }

  private Outcome<C> write(
      Situation situation, Reconciliation<C> call, Optional<Trait> concurrentWrite) {
    var entries = new HealthEntries<>(target);
    ObjectNode object = target.newObject();
    entries.store(object, call.stored());
    situation.applyTo(object);
    var server = new SingleObjectServer(target.version(), object);

    Optional<HealthPatch> patch = callFunction(server.get(), call);
    concurrentWrite.ifPresent(write -> server.edit(write.edit()));
    JsonNode before = server.get();
    Optional<String> rejection = send(server, patch);
    boolean isRetry = rejection.isPresent() && concurrentWrite.isPresent();
    if (isRetry) {
      patch = callFunction(before, call);
      rejection = send(server, patch);
    }

    JsonNode after = server.get();
    boolean hasChanged = !after.equals(before);
    var otherChanges = new ArrayList<String>();
    if (hasChanged) {
      collectChanges(
          /* path= */ "",
          entries.withoutHealthUnderTest(before),
          entries.withoutHealthUnderTest(after),
          otherChanges);
    }
    String advice = patch.map(sent -> adviceFor(sent, before)).orElse("");
    return new Outcome<>(
        target.healthIn(after), otherChanges, patch, rejection, isRetry, hasChanged, advice);
  }

  private Optional<HealthPatch> callFunction(JsonNode object, Reconciliation<C> call) {
    return Objects.requireNonNull(
        function.apply(Json.write(object), call),
        "patch returned null; if there is nothing to write, return Optional.empty()");
  }

  /** Sends the patch if there is one, and returns the server's error if it rejects the patch. */
  private Optional<String> send(SingleObjectServer server, Optional<HealthPatch> patch) {
    return patch.flatMap(sent -> server.send(sent, contentType.apply(sent)));
  }

  private static void collectChanges(
      String path, JsonNode before, JsonNode after, List<String> changes) {
    if (before.equals(after)) {
      return;
    }
    if (before.isObject() && after.isObject()) {
      for (String field : Sets.union(fieldsOf(before), fieldsOf(after))) {
        collectChanges(path + "." + field, before.path(field), after.path(field), changes);
      }
    } else if (after.isMissingNode()) {
      changes.add("removed " + path);
    } else {
      changes.add(
          "set %s to %s"
              .formatted(path, Ascii.truncate(after.toString(), MAX_VALUE_LENGTH, "...")));
    }
  }

  private static Set<String> fieldsOf(JsonNode object) {
    return Sets.newLinkedHashSet(object::fieldNames);
  }

  /** Returns the {@linkplain Outcome#advice advice} for a patch. */
  private String adviceFor(HealthPatch patch, JsonNode object) {
    String path = target.statusPath(object);
    String type = contentType.apply(patch);
    if (!patch.path().equals(path) && !patch.path().startsWith(path + "?")) {
      return " Send the patch to the status subresource, " + path + ".";
    }
    if (patch.body().stripLeading().startsWith("[") && !type.contains("json-patch")) {
      return " For a JSON patch, override contentType to return application/json-patch+json.";
    }
    if (type.contains("apply-patch")) {
      return " Server-side apply cannot remove what another field manager has stored, so use a JSON merge patch.";
    }
    if (!patch.body().contains(target.listField())) {
      return " %s stores this health in status.%s. To test another version, override version()."
          .formatted(target.version(), target.listField());
    }
    return "";
  }
}
