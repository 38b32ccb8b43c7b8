import io.github.csihealth.consumers.Sources

def sources = new Sources(root, basedir)
for (module in ['model', 'reconcile', 'proto', 'testkit', 'runtime']) {
  sources.copy("csi-health-$module/src/main/java/io", 'library/io')
}
