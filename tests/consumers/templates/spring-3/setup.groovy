import io.github.csihealth.consumers.Sources

def sources = new Sources(root, basedir)
sources.copy('examples/standalone/spring', 'copy')
sources.replace('copy/pom.xml', 'spring-boot-starter-webmvc', 'spring-boot-starter-web')
sources.replace('copy/src/main/java/example/Probes.java', 'boot.health.contributor', 'boot.actuate.health')
