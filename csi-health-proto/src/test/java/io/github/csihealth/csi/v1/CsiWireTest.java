package io.github.csihealth.csi.v1;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.core.type.TypeReference;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.EnumDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.FileDescriptor;
import com.google.protobuf.Descriptors.MethodDescriptor;
import com.google.protobuf.Message;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Function;
import org.junit.jupiter.api.Test;

/** csi.proto is that of CSI v1.14.0, in every name, number, type, option and reserved range. */
class CsiWireTest {

  private static final FileDescriptor FILE = CsiProto.getDescriptor();

  @Test
  void theCompiledProtoMatchesTheRecordedWireFormat() throws Exception {
    ObjectMapper json = new ObjectMapper();
    JsonNode recorded =
        json.readTree(getClass().getResourceAsStream("/facts/csi-v1.14.0-wire.json"));
    compiled()
        .forEach((part, facts) -> {
          List<Map<String, Object>> expected =
              json.convertValue(recorded.get(part), new TypeReference<>() {});
          expected.forEach(CsiWireTest::removeEmpty);
          assertThat(facts).as(part).isNotEmpty().containsExactlyInAnyOrderElementsOf(expected);
        });
  }

  /** The compiled file in the form of the recorded facts. */
  private static Map<String, List<Map<String, Object>>> compiled() {
    List<Descriptor> messages = withNested(FILE.getMessageTypes());
    List<EnumDescriptor> enums = new ArrayList<>(FILE.getEnumTypes());
    messages.forEach(message -> enums.addAll(message.getEnumTypes()));
    return Map.of(
        "extensions",
        mapEach(
            FILE.getExtensions(),
            extension ->
                facts(
                    extension.getFullName(),
                    extension.getOptions(),
                    Map.of(
                        "number", extension.getNumber(),
                        "extends", extension.getContainingType().getFullName(),
                        "type", type(extension)))),
        "services",
        mapEach(
            FILE.getServices(),
            service ->
                facts(
                    service.getFullName(),
                    service.getOptions(),
                    Map.of("methods", mapEach(service.getMethods(), CsiWireTest::method)))),
        "messages",
        mapEach(messages, CsiWireTest::message),
        "enums",
        mapEach(enums, CsiWireTest::enumeration));
  }

  /**
   * Returns these messages and their nested ones, except for those that protoc generates for map
   * entries.
   */
  private static List<Descriptor> withNested(List<Descriptor> messages) {
    List<Descriptor> all = new ArrayList<>();
    for (Descriptor message : messages) {
      if (!message.getOptions().getMapEntry()) {
        all.add(message);
        all.addAll(withNested(message.getNestedTypes()));
      }
    }
    return all;
  }

  private static Map<String, Object> method(MethodDescriptor method) {
    return facts(
        method.getName(),
        method.getOptions(),
        Map.of(
            "input", method.getInputType().getFullName(),
            "output", method.getOutputType().getFullName(),
            "streaming",
                (method.isClientStreaming() ? "client" : "")
                    + (method.isServerStreaming() ? "server" : "")));
  }

  private static Map<String, Object> message(Descriptor message) {
    return facts(
        message.getFullName(),
        message.getOptions(),
        Map.of(
            "fields",
            mapEach(message.getFields(), CsiWireTest::field),
            "reservedRanges",
            mapEach(
                message.toProto().getReservedRangeList(),
                // A message's range excludes its end, and the recorded facts name the last number.
                range -> List.of(range.getStart(), range.getEnd() - 1))));
  }

  private static Map<String, Object> field(FieldDescriptor field) {
    return facts(
        field.getName(),
        field.getOptions(),
        Map.of(
            "number", field.getNumber(),
            "type", type(field),
            "label", label(field),
            "jsonName", field.getJsonName(),
            "oneof",
                field.getContainingOneof() == null ? "" : field.getContainingOneof().getName()));
  }

  private static String label(FieldDescriptor field) {
    if (field.isMapField()) {
      return "map";
    }
    return field.isRepeated() ? "repeated" : "singular";
  }

  private static String type(FieldDescriptor field) {
    if (field.isMapField()) {
      List<FieldDescriptor> entry = field.getMessageType().getFields();
      return "map<%s, %s>".formatted(type(entry.get(0)), type(entry.get(1)));
    }
    return switch (field.getJavaType()) {
      case MESSAGE -> field.getMessageType().getFullName();
      case ENUM -> field.getEnumType().getFullName();
      default -> field.getType().name().toLowerCase(Locale.ROOT);
    };
  }

  private static Map<String, Object> enumeration(EnumDescriptor enumeration) {
    return facts(
        enumeration.getFullName(),
        enumeration.getOptions(),
        Map.of(
            "values",
            mapEach(
                enumeration.getValues(),
                value ->
                    facts(
                        value.getName(), value.getOptions(), Map.of("number", value.getNumber()))),
            "reservedRanges",
            // An enum's range includes its end.
            mapEach(
                enumeration.toProto().getReservedRangeList(),
                range -> List.of(range.getStart(), range.getEnd()))));
  }

  /** Returns what is recorded of one descriptor: all properties that are not empty. */
  private static Map<String, Object> facts(
      String name, Message options, Map<String, Object> others) {
    Map<String, Object> facts = new HashMap<>(others);
    facts.put("name", name);
    facts.put(
        "options",
        options.getAllFields().entrySet().stream()
            .map(option -> option.getKey().getName() + "=" + option.getValue())
            .sorted()
            .toList());
    removeEmpty(facts);
    return facts;
  }

  private static void removeEmpty(Map<String, Object> facts) {
    facts.values().removeIf(value -> value.equals("") || value.equals(List.of()));
  }

  private static <T, R> List<R> mapEach(Collection<T> descriptors, Function<T, R> mapper) {
    return descriptors.stream().map(mapper).toList();
  }
}
