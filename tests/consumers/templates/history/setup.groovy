// The property of docs/testing-operators.md about replacements: as it is, with a planted bug, and with an operator that idles or crashes.
import io.github.csihealth.consumers.Sources

def sources = new Sources(root, basedir)
sources.copy('examples/standalone/controller', 'controller')
String jqwik = sources.read('examples/standalone/reader/pom.xml').find(/(?s)<dependency>\s*<groupId>net.jqwik.*?<\/dependency>/)
String operator = sources.read('examples/standalone/operator/pom.xml').find(/<dependency>\s*<groupId>io.github.csihealth<\/groupId>\s*<artifactId>csi-health-operator<\/artifactId>\s*<\/dependency>/)
sources.replace('controller/pom.xml', '\n  </dependencies>', "$operator$jqwik</dependencies>")

String test = sources.codeBlocks('testing-operators.md', 'java').find { it.contains('class ReplacementTest') }
    .replace('@Property(', '@Property(seed = "1", ')
String bug = 'if (health.mayReplace("shop", pvc, policy).isSafe()) cluster.server().delete("persistentvolumeclaims", "shop", pvc);'

[
  ReplacementTest: test,
  HastyReplacementTest: test.replace('ReplacementStep step', "$bug ReplacementStep step"),
  CrashingReplacementTest: test.replace('hasReplaced |=', 'if (hasReplaced) throw new IllegalStateException("planted"); hasReplaced |=').replace('ShrinkingMode.FULL', 'ShrinkingMode.OFF'),
  IdleReplacementTest: test.replace('FakeCluster.MONITOR_NAMESPACE', '"elsewhere"').replace('tries = 12', 'tries = 2'),
].each { name, code ->
  sources.write("controller/src/test/java/${name}.java", code.replace('class ReplacementTest', "class $name"))
}
true
