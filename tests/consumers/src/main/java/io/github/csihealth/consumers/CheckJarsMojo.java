package io.github.csihealth.consumers;

import static com.google.common.base.Verify.verify;

import com.google.common.collect.Maps;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import javax.inject.Inject;
import org.apache.maven.artifact.versioning.ComparableVersion;
import org.apache.maven.execution.MavenSession;
import org.apache.maven.model.Dependency;
import org.apache.maven.plugin.AbstractMojo;
import org.apache.maven.plugin.MojoExecutionException;
import org.apache.maven.plugins.annotations.Mojo;
import org.apache.maven.plugins.annotations.Parameter;
import org.apache.maven.project.DefaultDependencyResolutionRequest;
import org.apache.maven.project.DependencyResolutionException;
import org.apache.maven.project.MavenProject;
import org.apache.maven.project.ProjectDependenciesResolver;
import org.eclipse.aether.artifact.Artifact;

/**
 * Fails if the SDK lowers a runtime jar of the project, or if the testkit or an optional module
 * changes one.
 */
@Mojo(name = "check-jars", threadSafe = true)
public final class CheckJarsMojo extends AbstractMojo {
  private static final Set<String> RUNTIME_SCOPES = Set.of("compile", "runtime");

  /** For each optional module, the module that a project takes if it does not need that one. */
  private static final Map<String, String> BASE_MODULES =
      Map.of("csi-health-operator", "csi-health-runtime", "csi-health-mount", "csi-health-grpc");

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
    checkBaseModules(withSdk);
  }

  /**
   * Checks that the project would get the same libraries from the base modules as from the optional
   * ones. A host that works as an operator then also shows that it works as a controller.
   */
  private void checkBaseModules(Map<String, String> withSdk) throws MojoExecutionException {
    Map<String, String> withBaseModules =
        runtimeJarsWith(
            project.getDependencies().stream().map(CheckJarsMojo::toBaseModule).toList());
    var changes = Maps.difference(withoutOwnJars(withBaseModules), withoutOwnJars(withSdk));
    verify(
        changes.areEqual(), "The libraries without and with the optional modules are %s", changes);
  }

  private static Dependency toBaseModule(Dependency dependency) {
    Dependency base = dependency.clone();
    base.setArtifactId(
        BASE_MODULES.getOrDefault(dependency.getArtifactId(), dependency.getArtifactId()));
    base.clearManagementKey();
    return base;
  }

  private static Map<String, String> withoutOwnJars(Map<String, String> jars) {
    return Maps.filterKeys(jars, jar -> !jar.startsWith("io.github.csihealth:"));
  }

  private static boolean isLower(String version, String other) {
    return new ComparableVersion(version).compareTo(new ComparableVersion(other)) < 0;
  }

  /** Returns the version of each runtime jar that the project would have without some artifacts. */
  private Map<String, String> runtimeJarsWithout(Predicate<String> artifactIds)
      throws MojoExecutionException {
    var dependencies = new ArrayList<>(project.getDependencies());
    dependencies.removeIf(dependency -> artifactIds.test(dependency.getArtifactId()));
    return runtimeJarsWith(dependencies);
  }

  /**
   * Returns the version of each runtime jar that the project would have with other dependencies.
   */
  private Map<String, String> runtimeJarsWith(List<Dependency> dependencies)
      throws MojoExecutionException {
    MavenProject variant = project.clone();
    variant.setDependencies(dependencies);
    forgetResolvedDependencies(variant);

    var request = new DefaultDependencyResolutionRequest(variant, session.getRepositorySession());
    Map<String, String> versions = new TreeMap<>();
    try {
      for (var dependency : resolver.resolve(request).getDependencies()) {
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
