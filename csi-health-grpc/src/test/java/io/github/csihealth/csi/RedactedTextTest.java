package io.github.csihealth.csi;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Iterables;
import com.google.common.graph.Traverser;
import com.google.protobuf.ByteString;
import com.google.protobuf.DescriptorProtos.DescriptorProto;
import com.google.protobuf.DescriptorProtos.FieldDescriptorProto;
import com.google.protobuf.DescriptorProtos.FieldDescriptorProto.Type;
import com.google.protobuf.DescriptorProtos.FieldOptions;
import com.google.protobuf.DescriptorProtos.FileDescriptorProto;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.DescriptorValidationException;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.FileDescriptor;
import com.google.protobuf.DynamicMessage;
import com.google.protobuf.Message;
import com.google.protobuf.UnknownFieldSet;
import csi.v1.Csi;
import io.github.csihealth.csi.test.Hint;
import io.github.csihealth.csi.test.Login;
import io.github.csihealth.csi.v1.CsiProto;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * How {@link RedactedText} prints a message. Only the field option csi_secret decides which fields
 * are secret. {@link Login} and {@link Hint} are from secrets.proto, and the "s3cret" texts of
 * {@link #LOGIN} are in fields with that option.
 */
class RedactedTextTest {

  private static final Hint HINT = Hint.newBuilder().setText("open").setMore("s3cret-hint").build();

  private static final Login LOGIN =
      Login.newBuilder()
          .setVolumeId("vol-1")
          .setNote("s3cret-note")
          .putSecrets("colour", "blue")
          .setBlob(ByteString.copyFromUtf8("s3cret-blob"))
          .addHints(HINT)
          .putHintsByName("one", HINT)
          .setWhole(Hint.newBuilder().setText("s3cret-text"))
          .addNotes("s3cret-first")
          .addNotes("s3cret-second")
          .putParameters("name", "s3cret-parameter")
          .setNumber(4711)
          .setKey("s3cret-key")
          .setOld("former")
          .build();

  @Test
  void fieldsAreRedactedByTheCsiSecretOptionNotByName() {
    assertThat(RedactedText.of(LOGIN))
        .isEqualTo(
            "{volume_id: \"vol-1\", note: ***, secrets: [{key: \"colour\", value: \"blue\"}],"
                + " blob: ***, hints: [{text: \"open\", more: ***}],"
                + " hints_by_name: [{key: \"one\", value: {text: \"open\", more: ***}}],"
                + " whole: ***, notes: ***, parameters: ***, number: ***, key: ***,"
                + " old: \"former\"}");
  }

  @Test
  void everyFieldOfEveryCsiMessageIsPrinted() {
    var nesting = Traverser.<Descriptor>forTree(Descriptor::getNestedTypes);
    for (Descriptor type : nesting.breadthFirst(CsiProto.getDescriptor().getMessageTypes())) {
      String ofAllFields = RedactedText.of(withFields(type, type.getFields()));
      for (FieldDescriptor field : type.getFields()) {
        String expected = field.getName() + ": " + startOfValue(field);
        if (field.getContainingOneof() == null) {
          assertThat(ofAllFields).contains(expected);
        } else {
          // A message has only one field of a oneof, so each of those needs its own message.
          assertThat(RedactedText.of(withFields(type, List.of(field)))).contains(expected);
        }
      }
    }
  }

  private static Message withFields(Descriptor type, List<FieldDescriptor> fields) {
    var message = DynamicMessage.newBuilder(type);
    for (FieldDescriptor field : fields) {
      message.setField(field, field.isRepeated() ? List.of(valueOf(field)) : valueOf(field));
    }
    return message.build();
  }

  /** Returns an arbitrary value that is not the default, which a message would leave out. */
  private static Object valueOf(FieldDescriptor field) {
    return switch (field.getJavaType()) {
      case INT -> Integer.valueOf(7);
      case LONG -> Long.valueOf(7);
      case BOOLEAN -> true;
      case STRING -> "text";
      case ENUM -> Iterables.getLast(field.getEnumType().getValues());
      case MESSAGE -> withFields(field.getMessageType(), field.getMessageType().getFields());
      default -> throw new AssertionError("add a value for " + field.getFullName());
    };
  }

  /** Returns how the printed form of the field's value from {@link #valueOf} must begin. */
  private static String startOfValue(FieldDescriptor field) {
    if (field.getOptions().getExtension(CsiProto.csiSecret)) {
      return "***";
    }
    String start =
        switch (field.getJavaType()) {
          case MESSAGE -> "{";
          case STRING -> "\"text\"";
          default -> valueOf(field).toString();
        };
    return field.isRepeated() ? "[" + start : start;
  }

  @Test
  void aFieldThatIsNotMarkedIsShownWhateverItsName() {
    assertThat(RedactedText.of(Login.newBuilder().setPassword("shown").build()))
        .isEqualTo("{password: \"shown\"}");
  }

  @Test
  void aMessageIsOneLineWithoutTheContentOfUnknownFields() {
    var unknown =
        UnknownFieldSet.newBuilder()
            .mergeLengthDelimitedField(/* number= */ 99, ByteString.copyFromUtf8("s3cret"));
    Login login =
        Login.newBuilder().setVolumeId("a\r\nb").setUnknownFields(unknown.build()).build();

    assertThat(RedactedText.of(login)).isEqualTo("{volume_id: \"a\\r\\nb\", 1 unknown fields}");
  }

  /** Classes from another csi.proto have their own descriptors, which do not know our extension. */
  @Test
  void messagesGeneratedFromAnotherCsiProtoAreRedacted() {
    Csi.DeleteVolumeRequest request =
        Csi.DeleteVolumeRequest.newBuilder()
            .setVolumeId("vol-1")
            .putSecrets("user", "s3cret")
            .build();

    assertThat(RedactedText.of(request)).isEqualTo("{volume_id: \"vol-1\", secrets: ***}");
  }

  @Test
  void dynamicMessagesAreRedacted() throws DescriptorValidationException {
    FieldOptions secret = FieldOptions.newBuilder().setExtension(CsiProto.csiSecret, true).build();
    Descriptor type =
        FileDescriptor.buildFrom(
                FileDescriptorProto.newBuilder()
                    .setName("dynamic.proto")
                    .setSyntax("proto3")
                    .addMessageType(
                        DescriptorProto.newBuilder()
                            .setName("Dynamic")
                            .addField(field("note", 1).setOptions(secret))
                            .addField(field("secrets", 2)))
                    .build(),
                new FileDescriptor[0])
            .findMessageTypeByName("Dynamic");
    DynamicMessage message =
        DynamicMessage.newBuilder(type)
            .setField(type.findFieldByName("note"), "s3cret")
            .setField(type.findFieldByName("secrets"), "shown")
            .build();

    assertThat(RedactedText.of(message)).isEqualTo("{note: ***, secrets: \"shown\"}");
  }

  private static FieldDescriptorProto.Builder field(String name, int number) {
    return FieldDescriptorProto.newBuilder()
        .setName(name)
        .setNumber(number)
        .setType(Type.TYPE_STRING);
  }
}
