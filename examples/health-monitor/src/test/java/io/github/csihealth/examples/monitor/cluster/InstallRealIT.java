package io.github.csihealth.examples.monitor.cluster;

import static com.google.common.collect.Iterables.filter;
import static com.google.common.collect.Iterables.getOnlyElement;
import static io.github.csihealth.csi.v1.VolumeHealthErrorType.DEGRADED;
import static io.github.csihealth.examples.monitor.cluster.RealCluster.DEPLOYED;
import static io.github.csihealth.testkit.driver.FakeDriver.entry;
import static io.github.csihealth.testkit.support.Eventually.eventually;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.Container;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.PodBuilder;
import io.fabric8.kubernetes.api.model.PodTemplateSpec;
import io.fabric8.kubernetes.api.model.apps.Deployment;
import io.github.csihealth.examples.monitor.Shell;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What docs/sidecar.md says about the installation, with kubectl and an API server. */
@OnRealCluster
class InstallRealIT {

  private static final String DRIVERS = "src/test/resources/drivers/";

  // The service accounts of the drivers in that folder, as namespace:name.
  private static final String OF_DEPLOYMENT = "storage:disk-csi-controller-sa";
  private static final String OF_SCRAPED = "file-csi:file-csi";
  private static final String OF_STATEFULSET = "storage:nas-csi";
  private static final String OF_MANY_PORTS = "storage:pool-csi";
  private static final String OF_HELM = "block-csi:block-csi-driver-controller";

  private static final List<String> BOTH_GRANTED = List.of("yes", "yes");
  private static final List<String> BOTH_REVOKED = List.of("no", "no");

  private final RealCluster cluster = RealCluster.shared();
  @TempDir private Path folder;
  private Shell shell;

  @BeforeEach
  void connect() throws IOException {
    shell = new Shell(folder, cluster.server.kubeconfig());
  }

  @Test
  void eachDriverCanLoseItsMonitorAloneAndIsThenAsItWasBefore() throws Exception {
    shell.run("for each in storage file-csi block-csi; do kubectl create namespace $each; done");
    for (String driver : List.of("statefulset", "helm", "many-ports", "scraped")) {
      shell.run("kubectl apply -k " + kustomization(driver));
    }
    shell.run("kubectl apply -f " + DRIVERS + "deployment.yaml");
    String getPodTemplate =
        "kubectl get -n storage deployment/disk-csi-controller -o jsonpath={.spec.template}";
    String before = shell.run(getPodTemplate);
    // The guide's commands add the monitor to the driver "deployment", and remove it again.
    String addMonitor = Shell.exampleInSidecarGuide("--type=json");
    String removeMonitor = Shell.exampleInSidecarGuide("kubectl delete");
    shell.run(addMonitor);
    assertThat(shell.run(getPodTemplate)).contains("\"image\":\"health-monitor:latest\"");
    awaitPermissions(OF_DEPLOYMENT, BOTH_GRANTED);
    awaitPermissions(OF_SCRAPED, BOTH_GRANTED);

    shell.run(removeMonitor);
    shell.run("kubectl delete -k " + folder.resolve("scraped"));
    assertThat(shell.run(getPodTemplate)).isEqualTo(before);
    awaitPermissions(OF_DEPLOYMENT, BOTH_REVOKED);
    awaitPermissions(OF_SCRAPED, BOTH_REVOKED);
    assertThat(List.of(OF_STATEFULSET, OF_MANY_PORTS, OF_HELM))
        .allSatisfy(account -> assertThat(permissions(account)).isEqualTo(BOTH_GRANTED));
  }

  @ParameterizedTest
  @ValueSource(strings = {"restricted-by-pod", "restricted-by-container"})
  void podSecurityStillAdmitsTheDriver(String driver) throws Exception {
    String namespace = cluster.newNamespace();
    shell.run("kubectl label ns " + namespace + " pod-security.kubernetes.io/enforce=restricted");
    String patch =
        "kubectl patch --local -f %s%s.yaml -o yaml --type=json -p \"$(cat %s)\""
            .formatted(DRIVERS, driver, "deploy/sidecar/container.yaml deploy/non-root/user.yaml");
    for (String command : List.of("kubectl kustomize " + kustomization(driver), patch)) {
      var objects =
          cluster.admin.load(new ByteArrayInputStream(shell.run(command).getBytes(UTF_8)));
      Deployment controller = getOnlyElement(filter(objects.items(), Deployment.class));
      Pod pod =
          new PodBuilder()
              .withNewMetadata()
              .withName(driver)
              .endMetadata()
              .withSpec(controller.getSpec().getTemplate().getSpec())
              .build();
      Pod admitted = cluster.admin.resource(pod).inNamespace(namespace).dryRun().create();
      assertThat(admitted.getSpec().getContainers())
          .extracting(Container::getName)
          .containsExactly("driver", "health-monitor");
    }
  }

  @Test
  void statusIsAKubectlPlugin() throws Exception {
    try (var monitor = new ReplicaFixture(cluster)) {
      monitor.bind("data");
      String commands =
          """
          kubectl annotate pvc -n %2$s data volumehealth.storage.kubernetes.io/health=inaccessible
          tar -xzf target/health-monitor.tar.gz -C %1$s
          mkdir %1$s/path
          ln -s %1$s/health-monitor/bin/kubectl-volume_health %1$s/path
          PATH=%1$s/path:$PATH kubectl volume-health --namespace %2$s
          """;
      assertThat(shell.run(commands.formatted(folder, monitor.namespace)))
          .containsPattern("data .*Inaccessible");
    }
  }

  @Test
  void theWholeExampleIsValidAndItsPodsNeedNoPrivilege() throws Exception {
    String applied =
        shell.run("kubectl apply -k deploy --validate=strict --dry-run=server -o yaml");
    Deployment deployment =
        getOnlyElement(filter(cluster.admin.resourceList(applied).items(), Deployment.class));
    PodTemplateSpec template = deployment.getSpec().getTemplate();
    assertThat(template.getSpec().getContainers()).hasSize(2);
    template.getMetadata().setName("pod");
    template.getMetadata().setNamespace(DEPLOYED);
    // The namespace admits only restricted pods, so this fails if the pod needs a privilege.
    cluster
        .admin
        .resource(
            new PodBuilder()
                .withMetadata(template.getMetadata())
                .withSpec(template.getSpec())
                .build())
        .create();
  }

  @Test
  void theCommandsOfTheSidecarGuideClearLeftoverHealth() throws Exception {
    try (var monitor = new ReplicaFixture(cluster)) {
      monitor.bind("data", entry(DEGRADED, "DiskSlow", "5 s"));
      monitor.bind("healthy");
      var provisioned = monitor.claim("data").get().getMetadata().getAnnotations();
      monitor.start();
      monitor.untilStored("data", "Degraded/DiskSlow: 5 s");
      monitor.process().stop();
      shell.run(
          "kubectl annotate pvc -n %s data csihealth.github.io/health=x"
              .formatted(monitor.namespace));

      for (String command : List.of("@.status.healthStatus", "health-claim-uid")) {
        String here = "--namespace=" + monitor.namespace; // Other tests store health, too.
        shell.run(Shell.exampleInSidecarGuide(command).replace("--all-namespaces", here));
      }
      assertThat(monitor.conditions("data")).isEmpty();
      assertThat(monitor.claim("data").get().getStatus().getPhase()).isEqualTo("Bound");
      assertThat(monitor.claim("data").get().getMetadata().getAnnotations()).isEqualTo(provisioned);
    }
  }

  /** Writes a kustomization that adds the monitor to this driver, and returns its folder. */
  private Path kustomization(String driver) throws IOException {
    Path kustomization = Files.createDirectory(folder.resolve(driver)).toRealPath();
    Files.copy(Path.of(DRIVERS, driver + ".yaml"), kustomization.resolve("driver.yaml"));
    Path component = kustomization.relativize(Path.of("deploy/sidecar").toRealPath());
    Files.writeString(
        kustomization.resolve("kustomization.yaml"),
        "resources: [driver.yaml]\ncomponents: [%s]\n".formatted(component));
    return kustomization;
  }

  private void awaitPermissions(String account, List<String> expected) {
    eventually(
        "the permissions of " + account + " are " + expected,
        () -> permissions(account).equals(expected));
  }

  /** Whether a service account may write health, and whether it may update a Lease: yes or no. */
  private List<String> permissions(String account) {
    String namespace = account.substring(0, account.indexOf(':'));
    String question =
        "kubectl auth can-i --as=system:serviceaccount:%s -n %s ".formatted(account, namespace);
    try {
      return shell
          .run(
              question
                  + "patch persistentvolumeclaims --subresource=status || true; "
                  + question
                  + "update leases.coordination.k8s.io || true")
          .lines()
          .toList();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (InterruptedException e) {
      throw new IllegalStateException(e);
    }
  }
}
