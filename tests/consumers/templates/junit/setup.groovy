import io.github.csihealth.consumers.Sources

def sources = new Sources(root, basedir)
sources.copyTemplate('driver', 'src/driver')
sources.copyTemplate('reader', 'src/reader')

new File(basedir, 'src').traverse(nameFilter: ~/.*\.java/) {
  sources.write("with-jqwik/$it.name", it.text)
  if (!it.text.contains('net.jqwik')) {
    sources.write("without-jqwik/$it.name", it.text)
  }
}
