package io.github.csihealth.examples.monitor.cli;

import com.google.common.base.Splitter;
import java.util.List;
import picocli.CommandLine.TypeConversionException;

/** The value of a flag that names a Secret. */
record SecretName(String namespace, String name) {

  /** Reads {@code namespace/name}. */
  static SecretName parse(String text) {
    List<String> parts = Splitter.on('/').splitToList(text);
    if (parts.size() != 2 || parts.contains("")) {
      throw new TypeConversionException("'" + text + "' is not in the form namespace/name");
    }
    return new SecretName(parts.get(0), parts.get(1));
  }
}
