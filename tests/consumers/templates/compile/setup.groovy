import io.github.csihealth.consumers.Sources

def sources = new Sources(root, basedir)
sources.copy('tests/consumers/templates/all/pom.xml', 'templates/pom.xml')
for (name in ['controller', 'driver', 'reader', 'operator', 'spring']) {
  sources.copyTemplate(name, "templates/$name")
}
