package io.github.csihealth.examples.monitor.status.source.dump;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.params.provider.Arguments.argumentSet;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.google.common.hash.Hashing;
import com.google.common.primitives.Bytes;
import io.github.csihealth.examples.monitor.Program;
import io.github.csihealth.examples.monitor.base.ExitException;
import io.github.csihealth.examples.monitor.base.ExitException.Code;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import java.util.zip.GZIPOutputStream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;
import org.apache.commons.compress.archivers.tar.TarArchiveEntry;
import org.apache.commons.compress.archivers.tar.TarArchiveOutputStream;
import org.apache.commons.compress.archivers.zip.ZipArchiveEntry;
import org.apache.commons.compress.archivers.zip.ZipArchiveOutputStream;
import org.apache.commons.compress.archivers.zip.ZipMethod;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Each form of dump hides one PVC with DataLoss, which {@code status} must find. */
@Timeout(600)
class DumpsTest {

  private static final String LOST_WITHOUT_KIND =
      """
      {"metadata": {"namespace": "shop", "name": "orders"}, "status": {"healthStatus": \
      {"healthConditions": [{"status": "DataLoss", "reason": "DisksLost"}]}}}
      """;
  private static final String LOST =
      LOST_WITHOUT_KIND.replaceFirst("\\{", "{\"kind\": \"PersistentVolumeClaim\", ");
  private static final String HEALTHY =
      "{\"kind\": \"PersistentVolumeClaim\", \"metadata\": {\"name\": \"ledger\"}}\n";
  private static final String LOST_YAML =
      """
      apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: orders
        namespace: shop
      status:
        healthStatus:
          healthConditions:
          - reason: DisksLost
            status: DataLoss
      """;
  private static final String HEALTHY_YAML =
      "apiVersion: v1\nkind: PersistentVolumeClaim\nmetadata:\n  name: ledger\n";

  /** Container logs, with a PVC that is only logged, and must not be found. */
  private static final String LOGS =
      """
      ==== START logs for container db of pod shop/db-0 ====
      %s{"level": "info", ---
      no final line break==== END logs for container db of pod shop/db-0 ====
      """
          .formatted(LOST.replace("orders", "logged"));

  private static final String TRUNCATED_LOGS = LOGS.substring(0, 80); // START, but no END.
  private static final int MAX_OBJECT_SIZE = 16 * 1024 * 1024;
  private static final char LINE_SEPARATOR = 0x2028;
  private static final String TABLE = "NAME     STATUS   VOLUME\norders   Bound    pv-1\n";

  private static final ObjectSink DISCARD =
      new ObjectSink() {
        @Override
        public void put(JsonNode object) {}

        @Override
        public void putDeleted(JsonNode object) {}

        @Override
        public void onList(String kind) {}
      };

  @TempDir private Path folder;

  private static String list(String items) {
    return "{\n    \"apiVersion\": \"v1\",\n    \"items\": [\n"
        + items
        + "    ],\n    \"kind\": \"List\"\n}\n";
  }

  private static String yamlList(String item) {
    return "apiVersion: v1\nitems:\n- "
        + item.indent(2).stripLeading()
        + "kind: List\nmetadata:\n  resourceVersion: \"\"\n";
  }

  private static String event(String type, String object) {
    return "{\"type\": \"%s\", \"object\": %s}\n".formatted(type, object.strip());
  }

  static Stream<Arguments> forms() {
    return Stream.of(
        argumentSet("concatenated JSON", list(HEALTHY) + list(LOST)),
        argumentSet("JSON Lines", HEALTHY + LOST + HEALTHY),
        argumentSet("jsonpath", HEALTHY.strip() + " " + LOST),
        argumentSet("jq with a null", "[" + LOST + ", null]"),
        argumentSet("no kind", "[" + LOST_WITHOUT_KIND + "]"),
        argumentSet(
            "the list's kind first",
            "{\"kind\": \"PersistentVolumeClaimList\", \"items\": [" + LOST_WITHOUT_KIND + "]}"),
        argumentSet(
            "the list's kind last",
            list(LOST_WITHOUT_KIND).replace("List", "PersistentVolumeClaimList")),
        argumentSet("a list of lists", list(list(HEALTHY) + "," + list(LOST))),
        argumentSet("an empty Go list", "{\"kind\": \"PodList\", \"items\": null}\n" + LOST),
        argumentSet("the same object twice", LOST + LOST),
        argumentSet(
            "watch events",
            event("ADDED", LOST)
                + event("BOOKMARK", "{}")
                + event("ADDED", LOST.replace("orders", "gone"))
                + event("DELETED", LOST.replace("orders", "gone"))),
        argumentSet("cluster-info dump", list(HEALTHY) + LOGS + LOGS + list(LOST)),
        argumentSet(
            "cluster-info dump as YAML",
            yamlList(HEALTHY_YAML) + LOGS + "---\n" + yamlList(LOST_YAML)),
        argumentSet(
            "YAML documents",
            "# saved today\n---\n" + HEALTHY_YAML + "...\n---\n---\n" + LOST_YAML),
        argumentSet("concatenated YAML", LOST_YAML + HEALTHY_YAML),
        argumentSet(
            "concatenated YAML lists",
            yamlList(HEALTHY_YAML) + yamlList(LOST_YAML) + yamlList(HEALTHY_YAML)),
        argumentSet("indented YAML", LOST_YAML.indent(4)),
        argumentSet("JSON, then YAML", HEALTHY + LOST_YAML + HEALTHY),
        argumentSet("YAML, then JSON", HEALTHY_YAML + LOST + HEALTHY_YAML),
        argumentSet(
            "KYAML",
            """
            ---
            {
              kind: "PersistentVolumeClaim", metadata: {namespace: "shop", name: "orders"}, \
            status: {healthStatus: {healthConditions: [{status: "DataLoss", reason: "DisksLost"}]},},
            }
            """),
        argumentSet(
            "aliases",
            "x: &lost {reason: DisksLost}\n" + LOST_YAML.replace("reason: DisksLost", "<<: *lost")),
        argumentSet(
            "odd scalars",
            LOST_YAML
                + "spec:\n  a: ${HOME}\n  b: !!binary /w==\n  c: 1e999\n  d: .\n  e: "
                + "x\uD83D\uDCBE".repeat(100_000)
                + "\n"),
        argumentSet("the escapes of YAML 1.1", LOST_YAML + "spec:\n  a: \"one\\Ltwo\\P\"\n"),
        argumentSet(
            "a block that ends with a line separator",
            // In YAML 1.1, U+2028 ends the line, so "status:" begins the next one.
            """
            apiVersion: v1
            kind: PersistentVolumeClaim
            metadata:
              name: orders
              namespace: shop
            spec:
              a: |
                one
                two%cstatus:
              healthStatus:
                healthConditions:
                - reason: DisksLost
                  status: DataLoss
            """
                .formatted(LINE_SEPARATOR)),
        argumentSet(
            "warnings and prompts",
            "$ kubectl get pvc\nWarning: v1 is deprecated\n"
                + HEALTHY
                + "No resources found\n=== PVCs ===\n"
                + LOST_YAML
                + "W0102 10:11:12.1 1 a.go:1] x: y: z\n"),
        argumentSet(
            "joined files of Windows",
            ("\uFEFF" + HEALTHY + "\uFEFF" + LOST_YAML + "\uFEFF" + HEALTHY_YAML)
                .replace("\n", "\r\n")));
  }

  @ParameterizedTest
  @MethodSource("forms")
  void eachFormOfKubectlOutputIsRead(String text) throws IOException {
    assertOnlyOrdersIsFound(status(write("dump", text)));
  }

  @ParameterizedTest
  @ValueSource(strings = {"UTF-16", "x-UTF-16LE-BOM"})
  void utf16WithAByteOrderMarkIsRead(String charset) throws IOException {
    assertOnlyOrdersIsFound(
        status(write("dump", (HEALTHY + LOST).getBytes(Charset.forName(charset)))));
  }

  @ParameterizedTest
  @ValueSource(strings = {"UTF-16LE", "UTF-16BE"})
  void utf16WithoutAByteOrderMarkIsRejected(String charset) throws IOException {
    Program status = status(write("dump", LOST.getBytes(Charset.forName(charset))));

    assertThat(status.code()).isEqualTo(2);
    assertThat(status.err()).contains("dump:1: ", "save it as UTF-8");
  }

  @ParameterizedTest
  @CsvSource({"json, 2", "yaml, 13"})
  void malformedBytesAreNamedAndLoseNoFault(String format, int line) throws IOException {
    String text = format.equals("json") ? HEALTHY + LOST : HEALTHY_YAML + LOST_YAML;
    byte[] latin1 = text.replace("DisksLost", "Gr\u00f6\u00dfe").getBytes(ISO_8859_1);

    Program status = status(write("dump", latin1));

    assertThat(status.code()).isEqualTo(2);
    assertThat(status.err()).contains("dump:" + line + ": ", "save the file as UTF-8");
    assertThat(status.out()).contains("orders", "DataLoss");
  }

  @Test
  void validCharactersAreNotTakenForMalformedBytes() throws IOException {
    // The replacement character, and a pair that ends with the first low surrogate.
    assertOnlyOrdersIsFound(status(write("dump", LOST_YAML + "spec: {a: \uFFFD\uD83D\uDC00}\n")));
  }

  @Test
  void containerLogsMayHoldAnyBytes() throws IOException {
    String logs = LOGS.replace("no final", "\u00ff\u00fe\0\u00c3");

    assertOnlyOrdersIsFound(status(write("dump", (HEALTHY + logs + LOST).getBytes(ISO_8859_1))));
  }

  @Test
  void severalFilesAreReadTogether() throws IOException {
    Path lost = write("lost", LOST);
    Path healthy = write("healthy", HEALTHY);
    assertOnlyOrdersIsFound(status(lost, healthy));
    assertOnlyOrdersIsFound(
        Program.run("status", "-o", "json", "-f", healthy.toString(), lost.toString()));
  }

  @Test
  void allMembersOfAGzipFileAreRead() throws IOException {
    assertOnlyOrdersIsFound(
        status(
            write(
                "dump", Bytes.concat(gzip(HEALTHY.getBytes(UTF_8)), gzip(LOST.getBytes(UTF_8))))));
  }

  static Stream<Arguments> bundles() {
    return Stream.of(
        argumentSet(
            "must-gather",
            Map.of(
                "namespaces/shop/core/persistentvolumeclaims.yaml",
                "---\n" + yamlList(LOST_YAML),
                "namespaces/shop/apps/deployments.yaml",
                "apiVersion: apps/v1\nkind: Deployment\nmetadata: {name: db}\n",
                "namespaces/shop/pods/db-0/db/logs/current.log",
                LOST.replace("orders", "logged"),
                "timestamp",
                "2026-01-02 10:11:12\n"),
            List.of(
                "current.log: log files",
                "timestamp:1: not JSON",
                "1 objects that hold no volume health: Deployment")),
        argumentSet(
            "support bundle",
            Map.of(
                "cluster-resources/pvcs/shop.json", "[" + LOST_WITHOUT_KIND + "]",
                "cluster-resources/pvcs/._shop.json", "\0\5\26\7",
                "cluster-resources/pods-errors.json", "[\"pods is forbidden\"]",
                "cluster-resources/pvcs/bank.json", ""),
            List.of(
                "macOS metadata",
                "pods-errors.json: values that are not Kubernetes objects",
                "bank.json: no objects")),
        argumentSet(
            "cluster-info dump --output-directory",
            Map.of(
                "nodes.json",
                    "{\"kind\": \"NodeList\", \"items\": [{\"metadata\": {\"name\": \"n1\"}}]}",
                "shop/db-0/logs.txt", LOGS,
                "shop/pvc.txt", LOST),
            List.of("logs.txt: log files", "no volume health: Node")));
  }

  @ParameterizedTest
  @MethodSource("bundles")
  void aBundleIsReadAsAFolderOrArchiveAndNamesWhatItSkips(
      Map<String, String> files, List<String> named) throws IOException {
    for (var file : files.entrySet()) {
      write("bundle/" + file.getKey(), file.getValue());
    }
    Files.createSymbolicLink(folder.resolve("bundle/loop"), folder.resolve("bundle"));
    for (Path bundle :
        List.of(
            folder.resolve("bundle"),
            write("bundle.tgz", gzip(tar(files))),
            write("bundle.zip", zip(files)))) {
      Program status = status(bundle);
      assertOnlyOrdersIsFound(status);
      assertThat(status.err() + status.out()).contains(named);
    }
  }

  static Stream<Arguments> damagedFiles() {
    return Stream.of(
        argumentSet(
            "truncated JSON",
            "\n" + list(HEALTHY).substring(0, 60),
            "bad.json:5: invalid or truncated JSON"),
        argumentSet(
            "truncated YAML",
            yamlList(HEALTHY_YAML).replaceFirst("(?s)kind: List.*", ""),
            "seems truncated"),
        argumentSet("a Secret in invalid JSON", "{\"token\": hunter2}", "bad.json:1: invalid"),
        argumentSet(
            "a Secret in invalid YAML", "data:\n  token: hunter2: x\n", "bad.json:2: invalid"),
        argumentSet("a table", TABLE, "bad.json:1: kubectl output without -o json"),
        argumentSet("describe", "Name:          orders\nNamespace:     shop\n", "without -o json"),
        argumentSet(
            "an error of kubectl",
            HEALTHY + "Error from server (Forbidden): hunter2\n",
            "bad.json:2: an error message of kubectl"),
        argumentSet(
            "an error response",
            "{\"kind\": \"Status\", \"status\": \"Failure\"}",
            "an error response"),
        argumentSet("text between objects", HEALTHY + "10:11 " + LOST, "bad.json:2: not JSON"),
        argumentSet(
            "a fragment between objects",
            HEALTHY + "{\"healthConditions\": []}",
            "not Kubernetes objects"),
        argumentSet("logs without an end", TRUNCATED_LOGS, "truncated within container logs"),
        argumentSet("xz", "\u00FD7zXZ\0\0", "bad.json:1: binary data"),
        argumentSet("deep JSON", "[".repeat(100_000), "deeper than 200"),
        argumentSet("deep YAML", "a: " + "[".repeat(30_000), "deeper than 20000"),
        argumentSet("an alias bomb", aliasBomb(), "anchors hold more than"),
        argumentSet(
            "deep aliases",
            "a: &a %s\nb: %s".formatted(nested("x"), nested("*a")),
            "deeper than 200"));
  }

  /** One such value is within the limit of 200 levels, but one inside another is not. */
  private static String nested(String value) {
    return "[".repeat(150) + value + "]".repeat(150);
  }

  /** Each anchor holds the one before it twice, so the size doubles with each line. */
  private static String aliasBomb() {
    var text = new StringBuilder("spec:\n  a0: &a0 x\n");
    for (int i = 1; i < 40; i++) {
      text.append("  a" + i + ": &a" + i + " [*a" + (i - 1) + ", *a" + (i - 1) + "]\n");
    }
    return text.toString();
  }

  /** "hunter2" stands for a secret in the file, which no message may quote. */
  @ParameterizedTest
  @MethodSource("damagedFiles")
  @Tag("slow")
  void aDamagedFileIsAnErrorAndTheOthersAreRead(String text, String cause) throws IOException {
    write("bad.json", text);
    write("good.json", LOST);
    Program status = status(folder);
    assertThat(status.code()).isEqualTo(Code.USAGE.number);
    assertThat(status.out()).contains("DisksLost", cause);
    assertThat(status.err()).contains("error: ", cause).doesNotContain("hunter2");
  }

  @Test
  void aDumpThatEndsWithinLogsIsAnErrorWhateverItsName() throws IOException {
    String text = LOST + TRUNCATED_LOGS;
    write("bundle/dump.txt", text);
    write("compressed/dump.gz", gzip(text.getBytes(UTF_8)));
    write("bundle.zip", zip(Map.of("dump.txt", text)));
    for (String input : List.of("bundle", "compressed", "bundle.zip")) {
      Program status = status(folder.resolve(input));
      assertThat(status.code()).as(input).isEqualTo(Code.USAGE.number);
      assertThat(status.out()).contains("DisksLost", "truncated within container logs");
    }
  }

  @Test
  void truncatedLogsWithoutObjectsAreSkippedInAFolder() throws IOException {
    write("output.txt", TRUNCATED_LOGS);
    write("pvc.json", LOST);
    assertOnlyOrdersIsFound(status(folder));
  }

  @Test
  void objectsAfterATableAreRead() throws IOException {
    assertThat(status(write("dump", TABLE + LOST_YAML)).out())
        .contains("DisksLost", "dump:1: kubectl output")
        .doesNotContain("dump:2");
  }

  @Test
  void aTruncatedArchiveIsAnError() throws IOException {
    byte[] whole = gzip(tar(Map.of("pvc.json", HEALTHY)));
    // Only the last field of gzip's trailer is cut off.
    Program status = status(write("bundle.tgz", Arrays.copyOf(whole, whole.length - 4)));
    assertThat(status.code()).isEqualTo(Code.USAGE.number);
    assertThat(status.err()).contains("bundle.tgz: truncated");
  }

  /** Flag 1 means encrypted. With flag 8, the sizes follow the data, and the header has 0. */
  @ParameterizedTest
  @CsvSource({
    // entry,                       method, flags, compressed size
    "Shrink,                        1,      0,     40",
    "Zstandard with its old number, 20,     8,     0",
    "Zstandard,                     93,     0,     40",
    "bzip2 without a size,          12,     8,     0",
    "encrypted,                     8,      9,     0"
  })
  void aZipEntryThatCannotBeDecompressedIsAnError(
      String what, byte method, byte flags, byte compressedSize) throws IOException {
    // The offsets of these fields in a local file header.
    int flagsOffset = 6;
    int methodOffset = 8;
    int compressedSizeOffset = 18;
    byte[] archive = zip(Map.of("pvc.json", HEALTHY));
    archive[flagsOffset] = flags;
    archive[methodOffset] = method;
    archive[compressedSizeOffset] = compressedSize;
    Program status = status(write("bundle.zip", archive));
    assertThat(status.code()).as(what).isEqualTo(Code.USAGE.number);
    assertThat(status.err()).contains("bundle.zip: an entry", "extract the archive");
  }

  @Test
  void aZipEntryThatWasShrunkIsRead() throws IOException {
    byte[] text = LOST.getBytes(UTF_8);
    byte[] shrunk = shrink(text);
    var entry = new ZipArchiveEntry("pvc.json");
    entry.setMethod(ZipMethod.UNSHRINKING.getCode());
    entry.setSize(text.length);
    entry.setCompressedSize(shrunk.length);
    entry.setCrc(Hashing.crc32().hashBytes(text).padToLong());
    var archive = new ByteArrayOutputStream();
    try (var zip = new ZipArchiveOutputStream(archive)) {
      zip.addRawArchiveEntry(entry, new ByteArrayInputStream(shrunk));
    }
    assertOnlyOrdersIsFound(status(write("old.zip", archive.toByteArray())));
  }

  /**
   * ZIP's Shrink is LZW, which accepts each byte as a literal code of nine bits. This packs such
   * codes, lowest bit first, and rounds up to whole bytes.
   */
  private static byte[] shrink(byte[] text) {
    var codes = new BitSet();
    for (int bit = 0; bit < 8 * text.length; bit++) {
      codes.set(bit / 8 * 9 + bit % 8, ((text[bit / 8] >> (bit % 8)) & 1) == 1);
    }
    return Arrays.copyOf(codes.toByteArray(), (9 * text.length + 7) / 8);
  }

  @Test
  void aMissingPageIsAGap() throws IOException {
    String first =
        "{\"kind\": \"PodList\", \"metadata\": {\"continue\": \"abc\"}, \"items\": []}\n";
    assertThat(status(write("dump", first)).out()).contains("continued on a page");
    assertThat(status(write("dump", first + first.replace("abc", ""))).out())
        .doesNotContain("continued");
  }

  @Test
  void aCustomResourceIsNotMistakenForAPvc() throws IOException {
    String custom = LOST.replaceFirst("\\{", "{\"apiVersion\": \"example.com/v1\", ");
    assertThat(status(write("dump", custom)).out()).doesNotContain("DisksLost");
  }

  @ParameterizedTest
  @CsvSource({
    // start, filler that is repeated for 4 GiB
    "'[ ', ' '",
    "'{\"a\": \"', x",
    "'a: ', ' '",
    "'# ', ' '"
  })
  @Tag("slow")
  void anEndlessValueIsRejected(String start, String filler) throws Exception {
    byte[] mebibyte = gzip(filler.repeat(1 << 20).getBytes(UTF_8));
    var bomb = new ByteArrayOutputStream();
    bomb.write(gzip(start.getBytes(UTF_8)));
    for (int i = 0; i < 4096; i++) {
      bomb.write(mebibyte);
    }
    assertThat(
            Dumps.read(List.of(write("bomb.gz", bomb.toByteArray())), DISCARD)
                .lines(DumpProblems.Level.UNREADABLE))
        .singleElement()
        .asString()
        .contains("bomb.gz", "larger than 16 MiB");
  }

  /** The file has 100 objects and about 7,000 bytes, so each low limit allows it only once. */
  @ParameterizedTest
  @CsvSource({
    // bytes of text, bytes in archives, objects, error
    "10000,           99000,             999,     of text",
    "99000,           10000,             999,     in archives",
    "99000,           99000,             150,     150 objects"
  })
  void theLimitsCountAllFilesAfterDecompression(
      long text, long archives, long objects, String error) throws Exception {
    Path file = write("dump.gz", gzip(HEALTHY.repeat(100).getBytes(UTF_8)));
    DumpProblems once = Dumps.read(List.of(file), DISCARD, new Limits(text, archives, objects));
    assertThat(once.lines(DumpProblems.Level.UNREADABLE)).isEmpty();

    assertThatThrownBy(
            () -> Dumps.read(List.of(file, file), DISCARD, new Limits(text, archives, objects)))
        .isInstanceOf(ExitException.class)
        .hasMessageContaining(error);
  }

  /** Content between 200 and 20,000 levels deep is skipped, and is no error. */
  @Test
  void aDeepObjectInYamlKeepsItsHealth() throws IOException {
    String deep = "spec: " + "{a: ".repeat(3000) + "[]" + "}".repeat(3000) + "\nstatus:";
    Program status = status(write("dump.yaml", LOST_YAML.replace("\nstatus:", "\n" + deep)));
    assertThat(status.code()).as(status.err()).isZero();
    assertThat(status.out()).contains("DisksLost");
  }

  @Test
  void anObjectWithinTheSizeLimitIsRead() throws IOException {
    int padding = MAX_OBJECT_SIZE - 1000; // This leaves room for the PVC's own fields.
    assertOnlyOrdersIsFound(status(write("dump.json", lostWithPadding(padding))));
  }

  @Test
  void anObjectOverTheSizeLimitIsRejected() throws IOException {
    assertThat(status(write("dump.json", lostWithPadding(MAX_OBJECT_SIZE))).err())
        .contains("an object is larger than 16 MiB");
  }

  @Test
  void anObjectWithin200000ValuesIsNoGap() throws IOException {
    String wide = HEALTHY.replace("}}", "}, \"spec\": [" + "1,".repeat(199_900) + "1]}");
    assertThat(status(write("dump.json", wide + LOST)).out().replaceAll("\\s+", " "))
        .contains("DisksLost")
        .doesNotContain("the health of ledger is unknown");
  }

  @Test
  void anObjectWithTooManyValuesIsNamedOnce() throws IOException {
    String wide = HEALTHY.replace("}}", "}, \"spec\": [" + "1,".repeat(200_000) + "1]}");
    assertThat(status(write("dump.json", wide + LOST)).out().replaceAll("\\s+", " "))
        .contains("DisksLost")
        .containsOnlyOnce("the health of ledger is unknown");
  }

  @Test
  void eachAliasCountsTowardsTheValuesOfItsObject() throws IOException {
    // 200 aliases of 1,000 values each exceed the limit of 200,000.
    String anchor = "x: &ones [" + "1, ".repeat(999) + "1]\n";
    String aliases = "spec: [" + "*ones, ".repeat(200) + "1]\n";
    Path dump = write("dump.yaml", HEALTHY_YAML + anchor + aliases + "---\n" + LOST_YAML);
    assertThat(status(dump).out().replaceAll("\\s+", " "))
        .contains("DisksLost")
        .containsOnlyOnce("the health of ledger is unknown");
  }

  @Test
  void anObjectWithOver1000FieldsIsNamedAndKeepsItsHealth() throws IOException {
    var fields = new StringBuilder("{");
    for (int i = 0; i <= 1000; i++) {
      fields.append("\"field").append(i).append("\": 1, ");
    }
    Path dump = write("dump.json", fields + LOST.substring(1));
    assertThat(status(dump).out().replaceAll("\\s+", " "))
        .contains("DisksLost")
        .containsOnlyOnce("the health of shop/orders is unknown");
  }

  private static String lostWithPadding(int length) {
    return "{\"padding\": \"" + "x".repeat(length) + "\", " + LOST.substring(1);
  }

  /** Asserts success, and that the PVC "orders" is the only finding. */
  private static void assertOnlyOrdersIsFound(Program status) throws IOException {
    assertThat(status.code()).as(status.err()).isZero();
    JsonNode items = new JsonMapper().readTree(status.out()).path("items");
    assertThat(items.findValuesAsText("name")).containsExactly("orders");
    assertThat(items.findValuesAsText("reason")).containsExactly("DisksLost");
  }

  private static Program status(Path... paths) {
    return Program.run(
        Stream.concat(
                Stream.of("status", "-o", "json"),
                Stream.of(paths).map(path -> "--filename=" + path))
            .toArray(String[]::new));
  }

  private Path write(String name, String text) throws IOException {
    return write(name, text.getBytes(UTF_8));
  }

  private Path write(String name, byte[] content) throws IOException {
    Files.createDirectories(folder.resolve(name).getParent());
    return Files.write(folder.resolve(name), content);
  }

  private static byte[] gzip(byte[] content) throws IOException {
    var bytes = new ByteArrayOutputStream();
    try (var gzip = new GZIPOutputStream(bytes)) {
      gzip.write(content);
    }
    return bytes.toByteArray();
  }

  private static byte[] tar(Map<String, String> files) throws IOException {
    var bytes = new ByteArrayOutputStream();
    try (var tar = new TarArchiveOutputStream(bytes)) {
      for (var file : files.entrySet()) {
        byte[] content = file.getValue().getBytes(UTF_8);
        var entry = new TarArchiveEntry(file.getKey());
        entry.setSize(content.length);
        tar.putArchiveEntry(entry);
        tar.write(content);
        tar.closeArchiveEntry();
      }
    }
    return bytes.toByteArray();
  }

  private static byte[] zip(Map<String, String> files) throws IOException {
    var bytes = new ByteArrayOutputStream();
    try (var zip = new ZipOutputStream(bytes)) {
      for (var file : files.entrySet()) {
        zip.putNextEntry(new ZipEntry(file.getKey()));
        zip.write(file.getValue().getBytes(UTF_8));
      }
    }
    return bytes.toByteArray();
  }
}
