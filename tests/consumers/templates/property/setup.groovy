// The first property of docs/testing.md, before and after its fix.
import io.github.csihealth.consumers.Sources

def sources = new Sources(root, basedir)
String test = sources.codeBlocks('testing.md', 'java').find { it.contains('class NextStatusTest') }
    .replace('@Property', '@Property(seed = "1", tries = 1000)')
def (bug, fix) = sources.codeBlocks('testing.md', 'diff').first().readLines()*.drop(1)

['with-bug': test, 'fixed': test.replace(bug, fix)].each { folder, code ->
  sources.copy('examples/standalone/reader', folder)
  sources.write("$folder/src/test/java/NextStatusTest.java", code)
}
true
