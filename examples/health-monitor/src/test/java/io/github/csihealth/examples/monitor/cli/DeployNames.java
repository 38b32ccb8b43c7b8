package io.github.csihealth.examples.monitor.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.collect.LinkedHashMultimap;
import com.google.common.collect.Multimap;
import io.github.csihealth.examples.monitor.Yaml;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;

/** What others may refer to in the files under {@code deploy}. */
final class DeployNames {
  private final Multimap<String, String> sections = LinkedHashMultimap.create();

  private DeployNames() {}

  /** Returns the lines that {@link ReleasedNamesTest} compares, by their heading. */
  static Multimap<String, String> collect() throws IOException {
    var names = new DeployNames();
    names.addDeployFiles();
    return names.sections;
  }

  private void addDeployFiles() throws IOException {
    try (Stream<Path> files = Files.walk(Path.of("deploy"))) {
      for (Path file : files.filter(Files::isRegularFile).sorted().toList()) {
        if (file.endsWith("README.md")) {
          continue; // The index is no manifest.
        }
        String name = file.toString().replace(File.separatorChar, '/');
        if (Files.readString(file).startsWith("#!")) {
          sections.put(name, "script");
          continue;
        }
        Yaml.parseAll(Files.readString(file)).forEach(document -> addParts(name, document));
        assertThat(sections.keySet()).as("files with parts that are known here").contains(name);
      }
    }
  }

  /** Adds what others may refer to in an object, a JSON patch, alerts or a dashboard. */
  private void addParts(String file, JsonNode document) {
    if (document.has("kind")) {
      add(file, "%s %s", document.path("kind"), document.at("/metadata/name"));
    }
    if (document.has("runtimeConfig")) {
      add(file, "Helm plugin %s", document.path("name"));
    }
    // A document that is a JSON patch is a list of operations.
    for (JsonNode operation : document) {
      if (operation.has("op") && operation.path("value").isValueNode()) {
        add(file, "sets %s to %s", operation.path("path"), operation.path("value"));
      }
    }
    for (JsonNode container : document.findParents("image")) {
      add(file, "container %s of image %s", container.path("name"), container.path("image"));
    }
    for (JsonNode port : document.findParents("containerPort")) {
      add(file, "port %s %s", port.path("containerPort"), port.path("name"));
    }
    for (JsonNode mount : document.findParents("mountPath")) {
      add(file, "volume %s on %s", mount.path("name"), mount.path("mountPath"));
    }
    for (JsonNode rule : document.findParents("alert")) {
      add(file, "alert %s (%s)", rule.path("alert"), rule.at("/labels/severity"));
    }
    for (JsonNode dashboard : document.findParents("panels")) {
      add(file, "dashboard %s", dashboard.path("uid"));
    }
    for (JsonNode panel : document.findParents("gridPos")) {
      add(file, "panel %s", panel.path("title"));
    }

    for (JsonNode flags : document.findValues("args")) {
      flags.forEach(flag -> sections.put(file, "flag " + flag.asText()));
    }
    for (JsonNode rule : document.path("rules")) {
      addPermissions(file, document.path("kind").asText(), rule);
    }
  }

  private void addPermissions(String file, String role, JsonNode rule) {
    for (JsonNode group : rule.path("apiGroups")) {
      for (JsonNode resource : rule.path("resources")) {
        String name = resource.asText() + (group.asText().isEmpty() ? "" : "." + group.asText());
        for (JsonNode verb : rule.path("verbs")) {
          sections.put(file, "permission to %s %s (%s)".formatted(verb.asText(), name, role));
        }
      }
    }
  }

  private void add(String file, String format, JsonNode... values) {
    sections.put(file, format.formatted(Stream.of(values).map(JsonNode::asText).toArray()).strip());
  }
}
