package io.github.csihealth.consumers;

import static org.assertj.core.api.Assertions.assertThat;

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
    if (!project.getModules().isEmpty()) {
      return; // Maven runs the goal on each of the modules.
    }
    Map<String, String> withSdk = runtimeJarsWithout(artifact -> false);
    Map<String, String> withoutSdk = runtimeJarsWithout(name -> name.startsWith("csi-health"));
    Map<String, String> withoutTestkit = runtimeJarsWithout("csi-health-testkit"::equals);

    assertThat(withSdk).as("the runtime jars, which include the SDK").isNotEqualTo(withoutSdk);
    withoutSdk.forEach((jar, before) -> checkNotLowered(jar, before, withSdk.get(jar)));
    assertThat(withSdk)
        .as("the runtime jars, which the testkit must not change")
        .containsExactlyInAnyOrderEntriesOf(withoutTestkit);
  }

  private static void checkNotLowered(String jar, String before, String after) {
    if (after != null
        && new ComparableVersion(after).compareTo(new ComparableVersion(before)) < 0) {
      throw new AssertionError("The SDK lowers %s from %s to %s.".formatted(jar, before, after));
    }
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
