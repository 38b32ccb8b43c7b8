import io.github.csihealth.consumers.Sources

def sources = new Sources(root, basedir)
sources.copy('tests/consumers/shared', '.')
