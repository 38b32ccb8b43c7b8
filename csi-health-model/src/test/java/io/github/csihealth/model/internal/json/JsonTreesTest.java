package io.github.csihealth.model.internal.json;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.util.Map;
import org.junit.jupiter.api.Test;

class JsonTreesTest {

  @Test
  void objectAtKeepsExistingObjectsAndCreatesMissingOrNullOnes() throws Exception {
    JsonNode root = json("{'a': {'kept': 1, 'b': null}}");

    JsonTrees.objectAt(root, "/a/b/c").put("added", 2);

    assertThat(root).isEqualTo(json("{'a': {'kept': 1, 'b': {'c': {'added': 2}}}}"));
  }

  @Test
  void objectAtRejectsAnotherValueOnTheWay() throws Exception {
    JsonNode root = json("{'a': 1}");

    assertThatThrownBy(() -> JsonTrees.objectAt(root, "/a/b"))
        .isInstanceOf(UnsupportedOperationException.class)
        .hasMessage("expected an object on the way to /a/b, but found NUMBER");
  }

  @Test
  void arrayAtKeepsAnExistingArrayAndCreatesAMissingOrNullOne() throws Exception {
    JsonNode root = json("{'kept': [1], 'none': null}");

    JsonTrees.arrayAt(root, "/kept").add(2);
    JsonTrees.arrayAt(root, "/none").add(3);
    JsonTrees.arrayAt(root, "/a/b").add(4);

    assertThat(root).isEqualTo(json("{'kept': [1, 2], 'none': [3], 'a': {'b': [4]}}"));
  }

  @Test
  void onlyAnObjectHasProperties() throws Exception {
    assertThat(JsonTrees.properties(json("{'a': 1, 'b': 2}")))
        .hasSize(2)
        .map(Map.Entry::getKey)
        .containsExactly("a", "b");
    assertThat(JsonTrees.properties(json("[1, 2]")).size()).isZero();
  }

  private static JsonNode json(String singleQuoted) throws JsonProcessingException {
    return new ObjectMapper().readTree(singleQuoted.replace('\'', '"'));
  }
}
