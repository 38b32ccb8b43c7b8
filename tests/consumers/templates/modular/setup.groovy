import io.github.csihealth.consumers.Sources

def sources = new Sources(root, basedir)
sources.copyTemplate('driver', 'template')
sources.copy('examples/standalone/driver/src/main', 'src/main')
sources.copy('tests/consumers/shared/src/main', 'src/main')

// A module has no unnamed package, so the classes of the guide get one.
new File(basedir, 'template/src/main/java').eachFileMatch(~/.*\.java/) {
  sources.write("src/main/java/$it.name", "package example;\n$it.text")
}

// The guide names the Netty modules that this project requires.
def nettyModules = { String text -> text.findAll(/requires io\.netty.*;/) }
assert nettyModules(sources.read('docs/drivers.md')) == nettyModules(new File(basedir, 'src/main/java/module-info.java').text)
