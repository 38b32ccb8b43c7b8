import io.github.csihealth.consumers.Sources

def sources = new Sources(root, basedir)
// The test runs on the properties of the guide, with a socket of its own.
def properties = sources.codeBlocks('drivers.md', 'properties').join()
sources.write('src/test/resources/application.properties', properties.replace('/csi/csi.sock', '${socket}'))
