import io.github.csihealth.consumers.Sources

def sources = new Sources(root, basedir)
for (name in ['controller', 'driver', 'reader', 'operator', 'spring']) {
  sources.copyTemplate(name, "templates/$name")
}
