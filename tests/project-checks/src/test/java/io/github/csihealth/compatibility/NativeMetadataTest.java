package io.github.csihealth.compatibility;

import static io.github.csihealth.ProjectFiles.ROOT;
import static io.github.csihealth.testkit.support.NativeMetadata.ALL_MEMBERS;
import static io.github.csihealth.testkit.support.NativeMetadata.classesBeside;
import static io.github.csihealth.testkit.support.NativeMetadata.entry;

import com.google.common.collect.Streams;
import com.google.common.graph.Traverser;
import com.google.protobuf.DescriptorProtos;
import com.google.protobuf.DescriptorProtos.FieldOptions;
import com.google.protobuf.GeneratedMessage;
import com.google.protobuf.ProtocolMessageEnum;
import io.github.csihealth.csi.v1.CsiProto;
import io.github.csihealth.testkit.support.NativeMetadata;
import java.io.IOException;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The library's jars have the metadata that a native image needs. */
class NativeMetadataTest {
  private static final NativeMetadata PROTO = new NativeMetadata(ROOT.resolve("csi-health-proto"));
  private static final NativeMetadata GRPC = new NativeMetadata(ROOT.resolve("csi-health-grpc"));

  /** Without its entry, Jackson can write a value as an empty object. */
  @ParameterizedTest
  @CsvSource({
    "csi-health-model, io.github.csihealth.model.Claim",
    "csi-health-reconcile, io.github.csihealth.reconcile.Plan",
    "csi-health-grpc, io.github.csihealth.csi.HealthPoller",
    "csi-health-mount, io.github.csihealth.csi.mount.MountHealth",
    "csi-health-operator, io.github.csihealth.operator.HealthWatcher",
    "csi-health-runtime, io.github.csihealth.runtime.HealthMonitor"
  })
  void eachJsonValueHasAnEntry(String module, Class<?> oneOfItsTypes) throws IOException {
    String publicPackages = "io\\.github\\.(?!.*\\.(internal|v1)\\.).*"; // v1 is generated.
    Stream<String> entries =
        classesBeside(oneOfItsTypes, publicPackages)
            .filter(NativeMetadataTest::isJsonValue)
            .map(type -> entry(type.getName(), ALL_MEMBERS));

    new NativeMetadata(ROOT.resolve(module)).assertGenerated("values", entries);
  }

  private static boolean isJsonValue(Class<?> type) {
    boolean isValue = type.isRecord() || type.isEnum();
    return (isValue && Modifier.isPublic(type.getModifiers()))
        || NativeMetadata.isAnnotatedFrom("com.fasterxml.jackson", type);
  }

  /** protobuf looks up accessors to print a message, and to read the option csi_secret. */
  @Test
  void eachCsiMessageHasAnEntry() throws IOException {
    List<Class<?>> roots =
        Stream.concat(classesBeside(CsiProto.class, ".*\\.v1\\..*"), Stream.of(FieldOptions.class))
            .filter(NativeMetadataTest::isGenerated)
            .toList();
    Iterable<Class<?>> types = Traverser.forGraph(NativeMetadataTest::partsOf).breadthFirst(roots);

    PROTO.assertGenerated(
        "messages",
        Streams.stream(types).map(type -> entry(type.getName(), List.of("allPublicMethods"))));
  }

  private static List<Class<?>> partsOf(Class<?> message) {
    return Stream.of(message.getDeclaredMethods())
        .<Class<?>>map(Method::getReturnType)
        .filter(NativeMetadataTest::isGenerated)
        .toList();
  }

  private static boolean isGenerated(Class<?> type) {
    return !Modifier.isAbstract(type.getModifiers())
        && Stream.of(
                GeneratedMessage.class, GeneratedMessage.Builder.class, ProtocolMessageEnum.class)
            .anyMatch(base -> base.isAssignableFrom(type));
  }

  @Test
  void theFieldOptionsOfProtobuf4HaveTheirEntries() throws IOException {
    // Four classes and those nested in them, except the OrBuilders and Verifiers.
    String optionClasses =
        ".*\\$(FieldOptions|FeatureSet|JavaFeatures|Edition)(\\$[A-Z]\\w*)*(?<!OrBuilder|Verifier)";

    PROTO.assertGenerated(
        "protobuf-4",
        classesBeside(DescriptorProtos.class, optionClasses)
            .map(type -> entry(type.getName(), List.of("allPublicMethods"))));
  }

  /**
   * Netty skips each method of a handler that it cannot see, and its queues look up their own
   * fields. gRPC has no metadata for its handlers, and Netty only for some queues.
   */
  @Test
  void bothTransportsHaveTheirEntries() throws Exception {
    Class<?> handler = Class.forName("io.netty.channel.ChannelHandler");
    Stream<String> handlers =
        classesBeside(Class.forName("io.grpc.netty.NegotiationType"), ".*Handler(\\$.*)?")
            .filter(handler::isAssignableFrom)
            .map(type -> entry(type.getName(), List.of("queryAllPublicMethods")));
    Stream<String> queues =
        classesBeside(
                Class.forName("io.netty.util.Timer"),
                ".*\\.jctools\\..*(Fields?|NodeRef)|.*\\.RefCnt")
            .map(type -> entry(type.getName(), List.of("allDeclaredFields")));

    GRPC.assertGenerated(
        "transports",
        Stream.concat(handlers, queues)
            .flatMap(
                entry -> Stream.of(entry, entry.replace("\"io.", "\"io.grpc.netty.shaded.io."))));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"csi-health-model", "csi-health-proto", "csi-health-grpc", "csi-health-mount"})
  void noOtherEntryNamesSomethingThatIsGone(String module) throws IOException {
    new NativeMetadata(ROOT.resolve(module)).assertOtherEntriesExist();
  }
}
