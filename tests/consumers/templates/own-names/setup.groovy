// The templates after the changes that their READMEs and the guide ask for. The reader needs none.
import io.github.csihealth.consumers.Sources

def sources = new Sources(root, basedir)
sources.copy('tests/consumers/templates/all/pom.xml', 'copies/pom.xml')
for (name in ['controller', 'driver', 'reader', 'operator', 'spring']) {
  sources.copy("examples/standalone/$name", "copies/$name")
}
def change = { String file, String text, String replacement ->
  assert new File(basedir, "copies/$file").text.contains(text)
  sources.replace("copies/$file", text, replacement)
}

change('controller/src/main/java/MyController.java', 'csi.vendor.com', 'csi.acme.example')
change('controller/src/main/java/MyController.java', '"storage"', '"acme"')
change('spring/src/main/resources/application.properties', '=csi.vendor.com', '=csi.acme.example')
change('spring/src/main/resources/application.properties', '=storage', '=acme')
change('operator/rbac.yaml', 'namespace: storage', 'namespace: acme')
sources.write('copies/driver/disks.properties', 'disk-1=offline\n')
for (name in ['controller', 'spring']) {
  sources.write("copies/$name/volumes.json", '{"vol-1": "offline"}')
}
true
