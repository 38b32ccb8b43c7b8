// jqwik must print the sample that docs/testing.md shows. There, "..." stands for any text.
import io.github.csihealth.consumers.Sources

String log = new File(basedir, 'build.log').text
for (String part : new Sources(root, basedir).codeBlocks('testing.md', 'text').first().split(/\.\.\.\n?/)) {
  assert log.contains(part) : "docs/testing.md shows output that jqwik did not print:\n$part"
}
true
