package io.github.csihealth.csi;

import com.google.errorprone.annotations.CheckReturnValue;
import com.google.protobuf.DescriptorProtos.FieldOptions;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.ExtensionLite;
import com.google.protobuf.ExtensionRegistry;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import io.github.csihealth.csi.internal.redact.Redactor;
import io.github.csihealth.csi.v1.CsiProto;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Replaces secrets with {@code ***} in text and CSI messages, so that you can log them. Never log a
 * generated CSI message directly, because its {@code toString} prints its secrets.
 */
@CheckReturnValue
public final class RedactedText {

  /**
   * The {@code csi_secret} option. It is declared as {@code ExtensionLite}, because its generated
   * type selects an overload of {@code getExtension} that protobuf 4.27 to 4.29 lack.
   */
  private static final ExtensionLite<FieldOptions, Boolean> IS_SECRET = CsiProto.csiSecret;

  /** Lets {@link #isSecret} parse the {@code csi_secret} option of a field. */
  private static final ExtensionRegistry CSI_OPTIONS = ExtensionRegistry.newInstance();

  static {
    CsiProto.registerAllExtensions(CSI_OPTIONS);
  }

  private RedactedText() {}

  /**
   * Returns the text with these secrets, and parts of them, replaced by {@code ***}.
   *
   * <p>A secret of fewer than four characters is redacted only where it is a separate word, or
   * follows a short option such as {@code -p}.
   *
   * <p>Messages get truncated and reasons lose their punctuation, so altered forms and parts of a
   * longer secret are redacted too. A part is <i>word-like</i> if it has no digits and reads like
   * words, as {@code correct-horse} does, and <i>random-looking</i> otherwise, as {@code x7Kq92Zt}
   * is. Word-like parts need a longer match, because ordinary text can contain them by chance.
   * These forms are redacted:
   *
   * <ul>
   *   <li>The secret with different case or punctuation, such as {@code S3cretPw} for {@code
   *       s3cret-Pw!}.
   *   <li>The first four or more characters of the secret, at the end of a text that is long enough
   *       to have been truncated.
   *   <li>Any 8 consecutive letters and digits of a random-looking part.
   *   <li>Any 16 consecutive letters of a word-like part.
   *   <li>Any 8 consecutive letters of a word-like part, if an ellipsis follows them, as in {@code
   *       correct-ho...}.
   *   <li>Several consecutive words of the secret that have at least 10 letters in all, such as
   *       {@code horse battery} for {@code correct-horse-battery}.
   *   <li>A field of 8 or more characters in a structured secret, such as the password in a URL,
   *       where that field is a separate word of the text.
   * </ul>
   *
   * <p>Words that only resemble a secret are kept. An encoded secret, for example in Base64, is not
   * recognized.
   */
  public static String of(String text, Collection<String> secrets) {
    return without(secrets).apply(text);
  }

  /**
   * Returns a function that redacts these secrets as {@link #of(String, Collection)} does. For many
   * texts, it is faster than calling that method for each.
   *
   * <p>Every string is treated as a credential, so its parts are redacted too. For the entries of a
   * Kubernetes Secret, which may also hold harmless names, use {@link #withoutValues}.
   */
  public static UnaryOperator<String> without(Collection<String> secrets) {
    return Redactor.ofCredentials(secrets);
  }

  /**
   * Returns a function that redacts the values of a Kubernetes Secret from a text. Unlike {@link
   * #without}, it uses each entry's key to tell credentials from harmless names.
   *
   * <p>A {@linkplain #isCredential credential} is redacted as by {@link #of(String, Collection)}.
   * Any other value is redacted only where it stands alone and unchanged. For example, with the
   * entry {@code pool: replicated}, the reason {@code UnderReplicated} is kept.
   */
  public static UnaryOperator<String> withoutValues(Map<String, String> secrets) {
    return Redactor.ofEntries(secrets.entrySet());
  }

  /**
   * Returns whether an entry of a Secret may be a credential. It is false only if the key denotes a
   * name, as {@code pool} and {@code userID} do, and the value has at most 24 characters of plain
   * words.
   */
  public static boolean isCredential(String key, String value) {
    return Redactor.isCredential(key, value);
  }

  /**
   * Formats a CSI message on one line, with {@code ***} for each field that has the {@code
   * csi_secret} option. The message's class can be generated from any {@code csi.proto}.
   */
  public static String of(Message message) {
    var text = new StringBuilder();
    append(text, message);
    return text.toString();
  }

  private static void append(StringBuilder text, Message message) {
    text.append('{');
    String separator = "";
    for (Map.Entry<FieldDescriptor, Object> field : message.getAllFields().entrySet()) {
      text.append(separator).append(field.getKey().getName()).append(": ");
      if (isSecret(field.getKey())) {
        text.append(Redactor.MASK);
      } else {
        appendValue(text, field.getValue());
      }
      separator = ", ";
    }
    // Unknown fields are only counted, because any of them may be a secret.
    int unknown = message.getUnknownFields().asMap().size();
    if (unknown > 0) {
      text.append(separator).append(unknown).append(" unknown fields");
    }
    text.append('}');
  }

  private static void appendValue(StringBuilder text, @Nullable Object value) {
    switch (value) {
      case Message message -> append(text, message);
      case List<?> list -> {
        text.append('[');
        String separator = "";
        for (Object item : list) {
          text.append(separator);
          appendValue(text, item);
          separator = ", ";
        }
        text.append(']');
      }
      case String string ->
          text.append('"').append(string.replace("\n", "\\n").replace("\r", "\\r")).append('"');
      case null, default -> text.append(value);
    }
  }

  private static boolean isSecret(FieldDescriptor field) {
    FieldOptions options = field.getOptions();
    if (options.getSerializedSize() == 0) {
      return false; // The field has no options.
    }
    try {
      // Serialize the options and parse them again. The message may have been generated from
      // another copy of csi.proto, whose options do not recognize this library's IS_SECRET.
      return FieldOptions.parseFrom(options.toByteString(), CSI_OPTIONS).getExtension(IS_SECRET);
    } catch (InvalidProtocolBufferException e) {
      return true; // If in doubt, redact the field.
    }
  }
}
