package io.github.csihealth.csi.internal.redact;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;

/** Replaces the secrets in a text with {@link #MASK}. */
public final class Redactor implements UnaryOperator<String> {

  public static final String MASK = "***";

  private final SecretFinder finder;

  private Redactor(Collection<String> credentials, Collection<String> names) {
    finder = new SecretFinder(credentials, names);
  }

  /** Redacts these credentials, and parts of them. */
  public static Redactor ofCredentials(Collection<String> credentials) {
    return new Redactor(credentials, List.of());
  }

  /**
   * Redacts the values of one or more Secrets, whose keys may repeat. A value that is not a
   * credential is redacted only where it appears unchanged as a separate word.
   */
  public static Redactor ofEntries(Collection<Map.Entry<String, String>> entries) {
    var credentials = new ArrayList<String>();
    var names = new ArrayList<String>();
    for (Map.Entry<String, String> entry : entries) {
      if (isCredential(entry.getKey(), entry.getValue())) {
        credentials.add(entry.getValue());
      } else {
        names.add(entry.getValue());
      }
    }
    return new Redactor(credentials, names);
  }

  /** Whether an entry of a Secret may be a credential, and not only a name such as a pool's. */
  public static boolean isCredential(String key, String value) {
    return !SecretShapes.isName(key, value);
  }

  @Override
  public String apply(String text) {
    BitSet secretChars = finder.find(text);
    var redacted = new StringBuilder();
    int copyFrom = 0;
    for (int secretStart = secretChars.nextSetBit(0);
        secretStart >= 0;
        secretStart = secretChars.nextSetBit(copyFrom)) {
      redacted.append(text, copyFrom, secretStart).append(MASK);
      copyFrom = secretChars.nextClearBit(secretStart);
    }
    return redacted.append(text, copyFrom, text.length()).toString();
  }
}
