package io.github.csihealth.runtime.internal.election;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.github.csihealth.runtime.internal.client.Json;
import java.io.IOException;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/** The leader's Lease in format 9, as commit 8db97796 wrote it. Never change these fixtures. */
class StoredLeaseTest {
  private static final String OFFERED =
      """
      {"kind":"Lease","apiVersion":"coordination.k8s.io/v1","metadata":{"namespace":"shop","name":"lease",
      "uid":"da451ffd-1eba-400f-8ec7-2acaa34c74f5","creationTimestamp":"2027-01-09T23:39:42Z","resourceVersion":"1002",
      "annotations":{"csihealth.github.io/successor":"wanted"}},
      "spec":{"holderIdentity":"_0866e314-3951-4f69-be63-e6d0fa5da645","acquireTime":"2027-01-09T23:39:42.602418Z",
      "leaseTransitions":0,"renewTime":"2027-01-09T23:39:42.742078Z","leaseDurationSeconds":15}}
      """;

  private static final String ACCEPTED =
      """
      {"kind":"Lease","apiVersion":"coordination.k8s.io/v1","metadata":{"namespace":"shop","name":"lease",
      "uid":"da451ffd-1eba-400f-8ec7-2acaa34c74f5","creationTimestamp":"2027-01-09T23:39:42Z","resourceVersion":"1006",
      "annotations":{"csihealth.github.io/successor":"_b7ce4133-2afc-4540-96aa-1dfd3ddd08a6"}},
      "spec":{"holderIdentity":"_0866e314-3951-4f69-be63-e6d0fa5da645","acquireTime":"2027-01-09T23:39:42.602418Z",
      "leaseTransitions":0,"renewTime":"2027-01-09T23:39:43.168852Z","leaseDurationSeconds":15}}
      """;

  @Test
  void anOfferedLeaseHasNoSuccessorYet() throws IOException {
    Lease lease = parse(OFFERED);

    assertThat(lease.holder()).isEqualTo("_0866e314-3951-4f69-be63-e6d0fa5da645");
    assertThat(lease.duration()).isEqualTo(Duration.ofSeconds(15));
    assertThat(lease.isOffered()).isTrue();
    assertThat(lease.successor()).isEmpty();
  }

  @Test
  void anAcceptedOfferNamesTheSuccessor() throws IOException {
    Lease lease = parse(ACCEPTED);

    assertThat(lease.holder()).isEqualTo("_0866e314-3951-4f69-be63-e6d0fa5da645");
    assertThat(lease.isOffered()).isFalse();
    assertThat(lease.successor()).contains("_b7ce4133-2afc-4540-96aa-1dfd3ddd08a6");
  }

  private static Lease parse(String json) throws IOException {
    return new Lease((ObjectNode) Json.MAPPER.readTree(json));
  }
}
