package io.github.csihealth.documentation;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;

/**
 * A code block that a guide takes from an example. The paragraph before such a block links to a
 * Java file in {@code examples}, or to a template's README or properties, and ends with a colon.
 */
record Quote(Path source, String code) {
  private static final Pattern QUOTE =
      Pattern.compile(
          "]\\((\\.\\./examples/(?:[^)#]+\\.java|standalone/[^)#]+\\.(?:md|properties)))[)#].*:\n\n"
              + "```\\w+\n((?s:.*?))```");

  static List<Quote> in(Path page) throws IOException {
    return QUOTE
        .matcher(Files.readString(page))
        .results()
        .map(quote -> new Quote(page.resolveSibling(quote.group(1)), quote.group(2)))
        .toList();
  }
}
