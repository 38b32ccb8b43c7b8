package io.github.csihealth.documentation;

import static io.github.csihealth.ProjectFiles.ROOT;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.base.Ascii;
import io.github.csihealth.ProjectFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The links in the Markdown pages, and those from alerts to runbooks, lead somewhere. */
class LinksTest {
  /** The address of a page in the browser, where the alerts link to. */
  private static final String PUBLISHED = "https://github.com/csihealth/csi-health-sdk/blob/main/";

  /** As in {@code [text](file#heading)}, {@code [text]: file} or {@code runbook_url: address}. */
  private static final Pattern LINK =
      Pattern.compile("(?:\\]\\(|(?m)^\\[.+]: |runbook_url: )([^)#\\s]*)(?:#([^)\\s]+))?");

  private static final Pattern HEADING = Pattern.compile("(?m)^#+ (.+)$");

  private static final Pattern CODE_BLOCK = Pattern.compile("(?ms)^```.*?^```");

  @Test
  void linksLeadToFilesAndHeadings() throws IOException {
    var broken = new ArrayList<String>();
    for (Path page : pages()) {
      for (MatchResult link : matches(LINK, Files.readString(page))) {
        String address = link.group(1);
        String heading = link.group(2);
        if (address.contains("://") && !address.startsWith(PUBLISHED)) {
          continue;
        }
        Path target = target(page, address);
        if (!Files.exists(target) || (heading != null && !anchors(target).contains(heading))) {
          broken.add(page + ": " + link.group());
        }
      }
    }
    assertThat(broken).isEmpty();
  }

  @Test
  void eachAlertHasARunbookWhoseLinkIsChecked() throws IOException {
    Path alerts = ROOT.resolve("examples/health-monitor/chart/volume-alerts.yaml");
    assertThat(pages()).contains(alerts);
    assertThat(Stream.of(Files.readString(alerts).split("- alert: ")).skip(1))
        .isNotEmpty()
        .allSatisfy(alert -> assertThat(alert).contains("runbook_url: " + PUBLISHED));
  }

  private static Path target(Path page, String address) {
    if (address.startsWith(PUBLISHED)) {
      return ROOT.resolve(address.substring(PUBLISHED.length()));
    }
    return address.isEmpty() ? page : page.resolveSibling(address);
  }

  /** The headings of a page, as links name them. */
  private static List<String> anchors(Path page) throws IOException {
    String text = CODE_BLOCK.matcher(Files.readString(page)).replaceAll("");
    return matches(HEADING, text).stream()
        .map(heading -> Ascii.toLowerCase(heading.group(1)).replaceAll("[^\\w -]", ""))
        .map(heading -> heading.replace(' ', '-'))
        .toList();
  }

  /** The Markdown and alert files. */
  private static List<Path> pages() throws IOException {
    return ProjectFiles.under(ROOT).stream()
        .filter(file -> file.toString().endsWith(".md") || file.toString().endsWith("alerts.yaml"))
        .toList();
  }

  private static List<MatchResult> matches(Pattern pattern, String text) {
    return pattern.matcher(text).results().toList();
  }
}
