import io.github.csihealth.consumers.Sources

def sources = new Sources(root, basedir)
sources.copy('examples/standalone/driver', 'driver')
sources.copy('examples/standalone/driver/src/main', 'src/main')
sources.copy('tests/consumers/shared/src/main', 'src/main')
