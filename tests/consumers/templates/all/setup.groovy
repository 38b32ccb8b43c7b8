import io.github.csihealth.consumers.Sources

def sources = new Sources(root, basedir)
for (name in ['controller', 'driver', 'reader', 'operator', 'spring']) {
  sources.copyTemplate(name, name)
}

// The fake driver works beside fabric8, which brings its own Netty.
sources.copy('tests/consumers/templates/junit/src/test/java/example', 'controller/src/test/java/example')

// The change that the template's README names for an older Java Operator SDK. The newest accepts it too.
sources.replace('operator/src/main/java/example/DatabaseReconciler.java',
    'installShutdownHook()', 'installShutdownHook(Duration.ofSeconds(10))')

// The changes that the template's README names for Spring Boot 3.
sources.copyTemplate('spring', 'spring-3')
sources.replace('spring-3/pom.xml', 'starter-webmvc', 'starter-web')
sources.replace('spring-3/src/main/java/example/Probes.java', 'health.contributor', 'actuate.health')
