package io.github.csihealth.examples.monitor.status.source.dump;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.github.csihealth.examples.monitor.Shell;
import io.github.csihealth.testkit.support.NeedsTools;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The real kubectl writes random texts as YAML, and they must be read as they were. */
@NeedsTools("kubectl")
class DumpsOfKubectlRealTest {

  /** What the texts are made of. A part that is repeated is drawn more often. */
  private static final List<String> PARTS =
      new ArrayList<>(
          List.of(
              "word",
              "long words ".repeat(9),
              "x".repeat(130),
              ": ",
              " #",
              "- ",
              "---",
              "...",
              "\n",
              "\n",
              "\n",
              "  ",
              "L", // After a backslash, L and P are YAML's escapes for U+2028 and U+2029.
              "P",
              "<<",
              "Error from server",
              "yes",
              "0x1F",
              "~"));

  static {
    " \t\r\\\\\"'|>&*!%@`?{}[],=".chars().forEach(part -> PARTS.add(Character.toString(part)));
    // Control, space, separator and direction characters, and others outside of ASCII.
    List.of(0, 0x1b, 0xa0, 0xe4, 0x2028, 0x2029, 0x202e, 0xfeff, 0xfffd, 0x1f680)
        .forEach(part -> PARTS.add(Character.toString(part)));
  }

  @ParameterizedTest
  @ValueSource(strings = {"yaml", "kyaml"})
  void anyTextIsRead(String format, @TempDir Path folder) throws Exception {
    var random = new Random(Long.getLong("seed", 1));
    var written = new ArrayList<JsonNode>();
    for (int i = 0; i < 2000; i++) {
      ObjectNode object =
          new JsonMapper()
              .createObjectNode()
              .put("apiVersion", "example.com/v1")
              .put("kind", "Text");
      object.putObject("metadata").put("name", "n" + i);
      object
          .putObject("spec")
          .put("k" + text(random), text(random))
          .putArray("list")
          .add(text(random));
      written.add(object.put("text", text(random)));
    }
    Path input =
        Files.write(folder.resolve("input"), written.stream().map(JsonNode::toString).toList());
    Path output = folder.resolve("output");
    new Shell(folder, "")
        .run("kubectl label --local -f '%s' a=b -o %s > '%s'".formatted(input, format, output));

    var read = new ArrayList<JsonNode>();
    DumpProblems problems =
        Dumps.read(
            List.of(output),
            new ObjectSink() {
              @Override
              public void put(JsonNode object) {
                ((ObjectNode) object.get("metadata")).remove("labels");
                read.add(object);
              }

              @Override
              public void putDeleted(JsonNode object) {}

              @Override
              public void onList(String kind) {}
            });
    assertThat(problems.lines(DumpProblems.Level.UNREADABLE)).isEmpty();
    assertThat(read).hasSameSizeAs(written);
    for (int i = 0; i < read.size(); i++) {
      String json = written.get(i).toString();
      // Raw line separators are read as line breaks.
      boolean hasLineSeparator = json.chars().anyMatch(each -> each == 0x2028 || each == 0x2029);
      // Kubectl's KYAML garbles an escape that follows a line break.
      boolean mayBeGarbled = format.equals("kyaml") && json.contains("\\n");
      boolean canBeCompared = !hasLineSeparator && !mayBeGarbled;
      if (canBeCompared) {
        assertThat(read.get(i)).isEqualTo(written.get(i));
      }
    }
  }

  private static String text(Random random) {
    return random
        .ints(random.nextInt(6), 0, PARTS.size())
        .mapToObj(PARTS::get)
        .collect(Collectors.joining());
  }
}
