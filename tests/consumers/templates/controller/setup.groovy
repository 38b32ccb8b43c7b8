import io.github.csihealth.consumers.Sources

new Sources(root, basedir).copy('examples/standalone/controller', 'copy')
