package io.github.csihealth.examples.monitor.conformance;

import static io.github.csihealth.examples.monitor.conformance.Scene.CLAIMS;
import static io.github.csihealth.examples.monitor.conformance.Scene.NAMESPACE;
import static io.github.csihealth.examples.monitor.conformance.Scene.VOLUMES;
import static io.github.csihealth.examples.monitor.conformance.Scene.degraded;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.github.csihealth.testkit.apiserver.BoundClaim;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** Which claims a report reaches. */
@Execution(ExecutionMode.CONCURRENT)
class BindingsIT {

  private final Scene scene = Scene.shared();

  /** The same object under another uid, as if it had never been stored. */
  private static ObjectNode renewed(ObjectNode object) {
    ObjectNode metadata = object.withObject("/metadata");
    metadata.put("uid", UUID.randomUUID().toString());
    metadata.remove(List.of("resourceVersion", "managedFields"));
    object.withObject("/status").remove("healthStatus");
    return object;
  }

  @Test
  void aClaimMadeAnewGetsNothingFromItsPredecessor() throws Exception {
    scene.bind("anew", degraded("DiskSlow"));
    scene.start();
    scene.untilStored("anew", "Degraded/DiskSlow");
    ObjectNode claim = renewed(scene.object(CLAIMS, "anew"));
    scene.api.delete(CLAIMS, NAMESPACE, "anew");
    scene.api.create(claim.toString());
    scene.awaitPolls(4);
    assertThat(scene.health("anew")).isEmpty();
  }

  /**
   * Of two bindings of one volume, or half a binding, nothing is written; of the good one it is.
   */
  @Test
  void halfABindingGetsNothing() throws Exception {
    scene.bind("owner");
    ObjectNode thief = renewed(scene.object(CLAIMS, "owner"));
    thief.withObject("/metadata").put("name", "thief");
    scene.api.create(thief.toString());

    scene.api.boundClaim(NAMESPACE, "other-driver", "other.csihealth.example", "owner");

    BoundClaim released = scene.bind("released");
    scene.api.patchStatus(
        VOLUMES, "", released.volumeName(), "{\"status\":{\"phase\":\"Released\"}}");

    BoundClaim going = scene.bind("going");
    ObjectNode volume = renewed(scene.object(VOLUMES, going.volumeName()));
    scene.api.delete(VOLUMES, "", going.volumeName());
    volume.withObject("/metadata").putArray("finalizers").add("kubernetes.io/pv-protection");
    scene.api.create(volume.toString());
    scene.api.delete(VOLUMES, "", going.volumeName());

    scene.start();
    scene.bind("last", degraded("DiskSlow"));
    scene.untilStored("last", "Degraded/DiskSlow"); // So the monitor has seen all before it, too.
    for (String handle : List.of("owner", "released", "going")) {
      scene.report(handle, degraded("DiskSlow"));
    }
    scene.untilStored("owner", "Degraded/DiskSlow");
    scene.untilStored("going", "Degraded/DiskSlow"); // Terminating, but still Bound.

    scene.awaitPolls(2);
    for (String claim : List.of("thief", "other-driver", "released")) {
      assertThat(scene.health(claim)).as(claim).isEmpty();
    }
  }

  @Test
  void allClaimsOfAVolumeHandleAreWritten() throws Exception {
    scene.bind("first", degraded("DiskSlow"));
    scene.api.boundClaim(NAMESPACE, "second", scene.driver.name(), "first");
    scene.start();
    scene.untilStored("first", "Degraded/DiskSlow");
    scene.untilStored("second", "Degraded/DiskSlow");
  }

  @Test
  void aClaimThatIsBoundLaterIsWritten() throws Exception {
    scene.report("late", degraded("DiskSlow"));
    scene.start();
    scene.awaitPolls(1);
    scene.bind("late", degraded("DiskSlow"));
    scene.untilStored("late", "Degraded/DiskSlow");
  }
}
