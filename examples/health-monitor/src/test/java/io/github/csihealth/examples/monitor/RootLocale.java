package io.github.csihealth.examples.monitor;

import java.util.Locale;
import org.junit.jupiter.api.extension.Extension;

/**
 * Sets the default locale as the program's main method does, which most tests bypass. JUnit loads
 * this class through {@code META-INF/services}, and loading it is all that is needed.
 */
public final class RootLocale implements Extension {
  static {
    Locale.setDefault(Locale.ROOT);
  }
}
