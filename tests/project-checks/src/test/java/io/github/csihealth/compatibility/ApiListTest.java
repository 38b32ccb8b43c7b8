package io.github.csihealth.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.ProjectFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ApiListTest {

  private static final String LIST =
      """
      The public API.

      @Alpha("only proposed")
      record a.Disk(String name, String uid) : Map<K, V>
        static Disk parse(String json)

      interface a.Source
        abstract Disk get()
        void close()

      enum a.Side
        LEFT

      enum a.Plan.Reason
        BUSY

      class a.Empty
      """;

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          # text in LIST   | its replacement, with ; for a line break
          only proposed    | still alpha
          record           | @Deprecated record
          static           | @Deprecated static
          String json      | String text
          Map<K, V>        | Closeable, Map<K, V>
          a.Empty          | a.Empty : Closeable
          abstract Disk    | Disk
          BUSY             | BUSY;  LATE
          LEFT             | LEFT;  static Side parse(String text)
          void close()     | void close();  void open()
          a.Empty          | a.Empty;interface a.New;  abstract void run()
          Map<K, V>        | Map<K, V>;  new Disk(String name)
          """)
  void compatibleChangesPass(String before, String after) {
    assertThat(changes(before, after)).isEmpty();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          # text in LIST   | its replacement     | end of the message
          class a.Empty    | ''                  | a.Empty has lost its declaration
          interface        | sealed interface    | a.Source has lost its declaration
          LEFT             | LEFT;  RIGHT        | a.Side is closed, but has gained RIGHT
          static Disk      | Disk                | lost static Disk parse(String)
          String json      | Path json           | lost static Disk parse(String)
          close()          | close() throws X    | lost void close()
          void close       | abstract void close | new abstract method void close()
          Map<K, V>        | Map<K, K>           | lost supertype Map<K, V>
          uid)             | uid, int size)      | lost constructor(String, String)
          uid)             | uid, int size)      | is closed, but has gained component 3, int size
          name, String uid | uid, String name    | lost component 1, String name
          """)
  void breakingChangesAreNamed(String before, String after, String message) {
    assertThat(changes(before, after)).anyMatch(change -> change.endsWith(message));
  }

  @Test
  void theManualListsExactlyTheOpenEnums() throws IOException {
    String manual = Files.readString(ProjectFiles.ROOT.resolve("docs/compatibility.md"));
    String table = manual.substring(manual.indexOf("| Open enums |")).split("\n\n", 2)[0];
    assertThat(Pattern.compile("`(.+?)`").matcher(table).results().map(name -> name.group(1)))
        .containsExactlyInAnyOrderElementsOf(ApiList.OPEN_ENUMS);
  }

  /** Replaces text in {@link #LIST}, and compares the two. A semicolon stands for a line break. */
  private static List<String> changes(String before, String after) {
    assertThat(LIST).contains(before);
    return ApiList.breakingChanges(LIST, LIST.replace(before, after.replace(';', '\n')));
  }
}
