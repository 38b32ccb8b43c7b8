package io.github.csihealth.consumers;

import static com.google.common.base.Verify.verify;

import com.google.common.collect.Maps;
import java.util.ArrayList;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import javax.inject.Inject;
import org.apache.maven.artifact.versioning.ComparableVersion;
import org.apache.maven.execution.MavenSession;
import org.apache.maven.plugin.AbstractMojo;
import org.apache.maven.plugin.MojoExecutionException;
import org.apache.maven.plugins.annotations.Mojo;
import org.apache.maven.plugins.annotations.Parameter;
import org.apache.maven.project.DefaultDependencyResolutionRequest;
import org.apache.maven.project.DependencyResolutionException;
import org.apache.maven.project.MavenProject;
import org.apache.maven.project.ProjectDependenciesResolver;
import org.eclipse.aether.artifact.Artifact;
import org.eclipse.aether.graph.Dependency;

/** Fails if the SDK lowers a runtime jar of the project, or if the testkit changes one. */
@Mojo(name = "check-jars", threadSafe = true)
public final class CheckJarsMojo extends AbstractMojo {
  private static final Set<String> RUNTIME_SCOPES = Set.of("compile", "runtime");

  @Parameter(defaultValue = "${project}", readonly = true)
  private MavenProject project;

  @Parameter(defaultValue = "${session}", readonly = true)
  private MavenSession session;

  private final ProjectDependenciesResolver resolver;

  @Inject
  CheckJarsMojo(ProjectDependenciesResolver resolver) {
    this.resolver = resolver;
  }

  @Override
  public void execute() throws MojoExecutionException {
    getLog().info("The properties of this command: " + session.getUserProperties());
    if (!project.getModules().isEmpty()) {
      return; // Maven runs the goal on each of the modules.
    }
    Map<String, String> withSdk = runtimeJarsWithout(artifact -> false);
    Map<String, String> withoutSdk = runtimeJarsWithout(name -> name.startsWith("csi-health"));
    Map<String, String> withoutTestkit = runtimeJarsWithout("csi-health-testkit"::equals);

    verify(!withSdk.equals(withoutSdk), "The project has no module of the SDK at run time.");
    withoutSdk.forEach((jar, before) -> {
      String after = withSdk.getOrDefault(jar, before);
      verify(!isLower(after, before), "The SDK lowers %s from %s to %s.", jar, before, after);
    });
    var changes = Maps.difference(withoutTestkit, withSdk);
    verify(changes.areEqual(), "The runtime jars without and with the testkit are %s", changes);
  }

  private static boolean isLower(String version, String other) {
    return new ComparableVersion(version).compareTo(new ComparableVersion(other)) < 0;
  }

  /** Returns the version of each runtime jar that the project would have without some artifacts. */
  private Map<String, String> runtimeJarsWithout(Predicate<String> artifactIds)
      throws MojoExecutionException {
    MavenProject variant = project.clone();
    variant.setDependencies(new ArrayList<>(project.getDependencies()));
    variant.getDependencies().removeIf(dependency -> artifactIds.test(dependency.getArtifactId()));
    forgetResolvedDependencies(variant);

    var request = new DefaultDependencyResolutionRequest(variant, session.getRepositorySession());
    Map<String, String> versions = new TreeMap<>();
    try {
      for (Dependency dependency : resolver.resolve(request).getDependencies()) {
        Artifact jar = dependency.getArtifact();
        if (RUNTIME_SCOPES.contains(dependency.getScope())) {
          String name =
              String.join(":", jar.getGroupId(), jar.getArtifactId(), jar.getClassifier());
          versions.put(name, jar.getBaseVersion());
        }
      }
    } catch (DependencyResolutionException e) {
      throw new MojoExecutionException("Cannot resolve the dependencies of " + project.getId(), e);
    }
    return versions;
  }

  @SuppressWarnings("deprecation") // Maven's resolver still prefers them to the declared ones.
  private static void forgetResolvedDependencies(MavenProject project) {
    project.setDependencyArtifacts(null);
  }
}
