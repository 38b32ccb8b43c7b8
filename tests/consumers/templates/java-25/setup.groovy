import io.github.csihealth.consumers.Sources

def sources = new Sources(root, basedir)
for (name in ['controller', 'driver', 'reader']) {
  sources.copyTemplate(name, name)
}
