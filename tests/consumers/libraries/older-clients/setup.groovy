import io.github.csihealth.consumers.Sources

def sources = new Sources(root, basedir)
sources.copy('examples/controller/src', 'controllers')
// The change that the guide names for an older Java Operator SDK.
sources.replace('controllers/main/java/io/github/csihealth/examples/controller/OperatorWithMonitor.java',
    'installShutdownHook()', 'installShutdownHook(java.time.Duration.ofSeconds(10))')
// That version lacks buildForTest, so the test of that method is left out.
def standby = new File(basedir, 'controllers/test/java/io/github/csihealth/examples/controller/StandbyReconcilerTest.java')
standby.text = standby.text.replaceFirst(/(?s)@Test\s+void onlyBuildForTest.*?\n  \}/, '')
// That version has another name for the option that keeps a test's JVM alive.
sources.replace('controllers/test/java/io/github/csihealth/examples/controller/StandbyReconcilerTest.java',
    'buildForTest(/* exitOnStopLeading= */ false)', 'withExitOnStopLeading(false).build()')
// The guide's advice on leader election is for the current version.
assert new File(basedir, 'controllers/test/java/io/github/csihealth/examples/controller/LostLeaseTest.java').delete()

// In another package, the tests of the adapters can use only what is public.
for (name in ['Clients.java', 'KubernetesApiTest.java']) {
  def test = sources.read("csi-health-runtime/src/test/java/io/github/csihealth/runtime/$name")
  sources.write("adapters/test/java/$name", test.replaceFirst('package (.*);', 'package example; import $1.*;'))
}
