package io.github.csihealth.documentation;

import static io.github.csihealth.ProjectFiles.ROOT;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.ProjectFiles;
import io.github.csihealth.reconcile.Plan;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** What the guides say agrees with the code and with the conventions for them. */
class GuidesTest {

  @Test
  void guidesQuoteTheRealCodeOfExamples() throws IOException {
    var quotes = new ArrayList<Quote>();
    for (Path page : ProjectFiles.under(ROOT)) {
      if (page.toString().endsWith(".md")) {
        quotes.addAll(Quote.in(page));
      }
    }
    assertThat(quotes)
        .hasSizeGreaterThanOrEqualTo(8)
        .allSatisfy(quote ->
            assertThat(quote.source()).content().containsIgnoringWhitespaces(quote.code()));
  }

  /** Our own POM sets this property for our tests, so they would not notice if users lacked it. */
  @Test
  void theTutorialAndEachTemplateKeepTheFakeApiServerFast() throws IOException {
    var poms = new ArrayList<>(List.of(ROOT.resolve("docs/tutorial.md")));
    try (var templates = Files.list(ROOT.resolve("examples/standalone"))) {
      templates.map(folder -> folder.resolve("pom.xml")).filter(Files::exists).forEach(poms::add);
    }
    assertThat(poms)
        .hasSizeGreaterThan(1)
        .allSatisfy(pom -> assertThat(pom).content().contains("-Dsun.net.httpserver.nodelay=true"));
  }

  @Test
  void theGuideForControllersHasEachReasonOfAPlan() throws IOException {
    String guide = Files.readString(ROOT.resolve("docs/controllers.md"));
    String table = guide.substring(guide.indexOf("## Why was nothing written?"));
    assertThat(Plan.Reason.values())
        .filteredOn(
            reason -> reason != Plan.Reason.WRITE) // The table explains why nothing is written.
        .allMatch(reason -> table.contains("`" + reason + "`"));
  }
}
