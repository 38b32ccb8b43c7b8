package io.github.csihealth.testkit.support;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.google.common.reflect.ClassPath;
import java.io.IOException;
import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Member;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/** Generates and checks the files that tell GraalVM what a module uses by reflection. */
public final class NativeMetadata {
  /** What Jackson and picocli need of a class. */
  public static final List<String> ALL_MEMBERS =
      List.of(
          "allDeclaredConstructors",
          "allDeclaredFields",
          "allDeclaredMethods",
          "allPublicMethods",
          "allRecordComponents");

  private final Path folder;

  public NativeMetadata(Path module) {
    folder =
        module
            .resolve("src/main/resources/META-INF/native-image/io.github.csihealth")
            .resolve(module.getFileName());
  }

  /** Returns an entry that applies only if the program uses its type. */
  public static String entry(String type, List<String> flags) {
    return "{\"name\": \"%1$s\", \"condition\": {\"typeReachable\": \"%1$s\"}%2$s}"
        .formatted(type, flags.stream().map(", \"%s\": true"::formatted).collect(joining()));
  }

  /** Returns the classes with matching names in the jar or folder of this class. */
  public static Stream<Class<?>> classesBeside(Class<?> one, String pattern) throws IOException {
    URL[] location = {one.getProtectionDomain().getCodeSource().getLocation()};
    try (var loader = new URLClassLoader(location, null)) {
      return ClassPath.from(loader).getAllClasses().stream()
          .map(ClassPath.ClassInfo::getName)
          .filter(name -> name.matches(pattern))
          .map(NativeMetadata::load);
    }
  }

  /** Whether a class, or one of its fields or methods, has an annotation from this package. */
  public static boolean isAnnotatedFrom(String packageName, Class<?> type) {
    return Stream.<AnnotatedElement[]>of(
            new Class<?>[] {type}, type.getDeclaredFields(), type.getDeclaredMethods())
        .flatMap(Stream::of)
        .flatMap(element -> Stream.of(element.getAnnotations()))
        .anyMatch(annotation -> annotation.annotationType().getName().startsWith(packageName));
  }

  /** Compares a generated file with these entries. With {@code -Dnative.update}, it writes them. */
  public void assertGenerated(String topic, Stream<String> entries) throws IOException {
    Path file = folder.resolve("generated/" + topic + "/reflect-config.json");
    String expected = entries.sorted().distinct().collect(joining(",\n  ", "[\n  ", "\n]\n"));
    if (Boolean.getBoolean("native.update")) {
      Files.createDirectories(file.getParent());
      Files.writeString(file, expected);
    }
    assertThat(file)
        .as("To update this file, run this test with -Dnative.update")
        .hasContent(expected);
  }

  /** Fails if the file that is not generated names a class, field or method that is gone. */
  public void assertOtherEntriesExist() throws IOException {
    JsonNode entries = new ObjectMapper().readTree(folder.resolve("reflect-config.json").toFile());
    assertThat(entries).isNotEmpty();
    entries.findValuesAsText("typeReachable").forEach(NativeMetadata::load);
    for (JsonNode entry : entries) {
      Class<?> type = load(entry.get("name").asText());
      for (String field : entry.path("fields").findValuesAsText("name")) {
        assertThat(type.getDeclaredFields()).extracting(Member::getName).contains(field);
      }
      for (String method : entry.path("methods").findValuesAsText("name")) {
        assertThat(type.getDeclaredMethods()).extracting(Member::getName).contains(method);
      }
    }
  }

  private static Class<?> load(String name) {
    try {
      return Class.forName(name, /* initialize= */ false, NativeMetadata.class.getClassLoader());
    } catch (ClassNotFoundException e) {
      throw new AssertionError("There is no class " + name, e);
    }
  }
}
