# Checks for new versions once a week. What must not move has a reason here.
version: 2
updates:
  - package-ecosystem: maven
    # The projects in tests/consumers are left out, because they test old versions on purpose.
    directory: /
    schedule:
      interval: weekly
    groups:
      # Their versions are made for each other.
      grpc:
        patterns: ["io.grpc:*"]
      plugins:
        patterns: ["*-maven-plugin", "org.apache.maven.plugins:*"]
    ignore:
      # .ci/release sets our own version.
      - dependency-name: io.github.csihealth:*
      # These get their version from grpc-bom, which is updated. Where a POM names another version,
      # it is the testkit's embedded transport or a test of the oldest gRPC, and raising it would drop users.
      - dependency-name: io.grpc:grpc-core
      - dependency-name: io.grpc:grpc-netty*
      - dependency-name: io.grpc:grpc-util
      # csi-health-proto is built with protobuf 3.25, and its POM says why. Dependabot would raise that version too,
      # so update protobuf.version by hand.
      - dependency-name: com.google.protobuf:*
      # Prints a notice into the log of every user's tests.
      - dependency-name: net.jqwik:*
        versions: [">=1.10"]
      # These need Maven 4.
      - dependency-name: org.apache.maven:maven-core
        versions: [">=4"]
      - dependency-name: org.apache.maven.plugin*:*
        versions: [">=4"]

  # The templates are not modules of the build.
  - package-ecosystem: maven
    directories: [/examples/standalone/controller, /examples/standalone/driver, /examples/standalone/reader, /examples/standalone/spring]
    schedule:
      interval: weekly
    ignore:
      # The reasons are above.
      - dependency-name: io.github.csihealth:*
      - dependency-name: net.jqwik:*
        versions: [">=1.10"]
      - dependency-name: org.apache.maven.plugins:*
        versions: [">=4"]

  - package-ecosystem: maven
    directory: /examples/standalone/operator
    schedule:
      interval: weekly
    ignore:
      # The reasons are above.
      - dependency-name: io.github.csihealth:*
      - dependency-name: org.apache.maven.plugins:*
        versions: [">=4"]
      # The Java Operator SDK 5.5 is built for fabric8 7, and cannot remove a finalizer on 8. Version 5.7.1 is built for 8.
      # Copy each update to java-operator-sdk.fabric8.version in the root POM.
      - dependency-name: io.fabric8:*
        versions: [">=8"]

  # The programs that the tests run.
  - package-ecosystem: gomod
    directories: [/.ci/alertmanager, /.ci/apiserver-newest, /.ci/csi-sanity, /.ci/etcd, /.ci/node, /.ci/prometheus, /tests/benchmarks/go, /tests/benchmarks/go/sidecar]
    schedule:
      interval: weekly
    # Only what they are named for: the rest has the versions that they ask for.
    allow:
      - dependency-type: direct

  - package-ecosystem: gomod
    directories: [/.ci/apiserver, /.ci/apiserver-oldest]
    schedule:
      interval: weekly
    allow:
      - dependency-type: direct
    ignore:
      # The first version with volume health, and the oldest that is supported. They get their fixes only.
      - dependency-name: k8s.io/kubernetes
        update-types: [version-update:semver-major, version-update:semver-minor]

  # The base image of the health monitor.
  - package-ecosystem: docker
    directory: /examples/health-monitor
    schedule:
      interval: weekly
    ignore:
      # It stays on a long-term support release of Java, whose AOT cache options the image sets.
      - dependency-name: "*eclipse-temurin"
        update-types: [version-update:semver-major]

  - package-ecosystem: github-actions
    directory: /
    schedule:
      interval: weekly
    groups:
      actions:
        patterns: ["*"]
