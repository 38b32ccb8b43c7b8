import io.github.csihealth.consumers.Sources

def sources = new Sources(root, basedir)
sources.copy('examples/controller/src', 'controllers')

// In another package, the tests of the adapters can use only what is public.
for (name in ['Clients.java', 'KubernetesApiTest.java']) {
  def test = sources.read("csi-health-runtime/src/test/java/io/github/csihealth/runtime/$name")
  sources.write("adapters/test/java/$name", test.replaceFirst('package (.*);', 'package example; import $1.*;'))
}
