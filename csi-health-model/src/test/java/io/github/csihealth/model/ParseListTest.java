package io.github.csihealth.model;

import static io.github.csihealth.model.TestJson.FAILED_PVC;
import static io.github.csihealth.model.TestJson.FAILED_PVC_FIELDS;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The {@code parseList} methods read each form of a list, and hide no error. */
class ParseListTest {
  @ParameterizedTest
  @ValueSource(
      strings = {
        "{\"kind\": \"List\", \"items\": [%s, %s]}",
        "{\"kind\": \"PersistentVolumeClaimList\", \"metadata\": {}, \"items\": [%s, %s]}",
        "{\"metadata\": {}, \"items\": [%s, %s]}",
        "[%s, %s]",
        "[{\"kind\": \"List\", \"items\": [%s]}, {\"kind\": \"List\", \"items\": [%s]}]"
      })
  void aListIsReadInAnyForm(String list) {
    String typed = "{\"kind\": \"PersistentVolumeClaim\"," + FAILED_PVC_FIELDS + "}";
    for (String item : List.of(typed, FAILED_PVC)) {
      assertThat(Claim.parseList(list.formatted(item, item)))
          .hasSize(2)
          .allMatch(claim -> claim.equals(Claim.parse(typed)));
    }
  }

  @Test
  void aListMayHoldObjectsOfSeveralKinds() {
    String dump =
        """
        {"kind": "List", "items": [
          {"kind": "PersistentVolumeClaim", "metadata": {"name": "a"}},
          {"kind": "PersistentVolume", "metadata": {"name": "b"}},
          {"kind": "Pod", "metadata": {"name": "c"}},
          {"kind": "CSINode", "metadata": {"name": "d"}},
          {"kind": "PersistentVolumeClaim", "metadata": {"name": "e"}, "status": 5}]}
        """;
    assertThat(Claim.parseList(dump)).extracting(Claim::name).containsExactly("a", "e");
    assertThat(PersistentVolume.parseList(dump))
        .extracting(PersistentVolume::name)
        .containsExactly("b");
    assertThat(Pod.parseList(dump)).extracting(Pod::name).containsExactly("c");
    assertThat(CsiNode.parseList(dump)).extracting(CsiNode::name).containsExactly("d");
    assertThat(Claim.parseList(dump).get(1).problems())
        .containsExactly("items[4].status: not an object");
  }

  @Test
  void aProblemInABareListHasTheIndexAsItsPath() {
    assertThat(Claim.parseList("[{}, {\"status\": 5}]").get(1).problems())
        .containsExactly("[1].status: not an object");
  }

  @Test
  void anEmptyListHasNoClaims() {
    assertThat(Claim.parseList("{\"kind\": \"List\", \"items\": []}")).isEmpty();
    assertThat(Claim.parseList("{\"kind\": \"PersistentVolumeClaimList\", \"items\": null}"))
        .isEmpty();
    assertThat(Claim.parseList("[]")).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "{\"kind\": \"Status\", \"status\": \"Failure\", \"code\": 403}",
        "[{\"kind\": \"Status\", \"status\": \"Failure\", \"code\": 403}]",
        "[{\"api_version\": null, \"kind\": null, \"metadata\": {\"name\": \"data\"}}]",
        "{\"kind\": \"PodList\", \"items\": [{\"metadata\": {\"name\": \"web\"}}]}",
        "{\"kind\": \"Pod\", \"metadata\": {\"name\": \"web\"}}",
        "{\"kind\": \"List\", \"items\": 5}",
        "{\"kind\": \"List\", \"items\": [null]}",
        "{\"type\": \"ADDED\", \"object\": {}}",
        "5"
      })
  void whatIsNoListOfClaimsIsNotAnEmptyOne(String json) {
    assertThat(Claim.parseList(json))
        .singleElement()
        .matches(claim -> claim.problems().size() == 1)
        .matches(claim -> !claim.health().conditions().isEmpty());
  }

  @Test
  void oneClaimIsAListOfOne() {
    assertThat(Claim.parseList(FAILED_PVC)).containsExactly(Claim.parse(FAILED_PVC));
  }
}
