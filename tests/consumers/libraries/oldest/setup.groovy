import io.github.csihealth.consumers.Sources

def sources = new Sources(root, basedir)
// csi-health-proto has only generated classes, which LinkageTest checks.
for (module in ['model', 'reconcile', 'grpc', 'mount', 'testkit', 'runtime', 'operator']) {
  sources.copy("csi-health-$module/src/main/java/io", 'library/io')
}
