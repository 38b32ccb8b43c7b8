<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.github.csihealth</groupId>
    <artifactId>csi-health-parent</artifactId>
    <version>0.1.0-SNAPSHOT</version>
  </parent>

  <artifactId>csi-health-operator</artifactId>
  <name>CSI health: operator</name>
  <description>Watches volume health for an operator, decides when to act on a failure, and replaces failed volumes</description>

  <properties>
    <csihealth.moduleName>io.github.csihealth.operator</csihealth.moduleName>
  </properties>

  <dependencies>
    <dependency>
      <groupId>io.github.csihealth</groupId>
      <artifactId>csi-health-runtime</artifactId>
    </dependency>
    <dependency>
      <groupId>com.fasterxml.jackson.core</groupId>
      <artifactId>jackson-databind</artifactId>
    </dependency>
    <!-- As near as databind, or Maven would run our databind on an application's older core. -->
    <dependency>
      <groupId>com.fasterxml.jackson.core</groupId>
      <artifactId>jackson-core</artifactId>
    </dependency>
    <dependency>
      <groupId>com.fasterxml.jackson.core</groupId>
      <artifactId>jackson-annotations</artifactId>
    </dependency>
    <dependency>
      <groupId>com.google.guava</groupId>
      <artifactId>guava</artifactId>
    </dependency>
    <dependency>
      <groupId>org.jspecify</groupId>
      <artifactId>jspecify</artifactId>
    </dependency>

    <dependency>
      <groupId>io.github.csihealth</groupId>
      <artifactId>csi-health-testkit</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.fabric8</groupId>
      <artifactId>kubernetes-client</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.fabric8</groupId>
      <artifactId>kubernetes-httpclient-jdk</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.fabric8</groupId>
      <artifactId>kubernetes-httpclient-okhttp</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.kubernetes</groupId>
      <artifactId>client-java</artifactId>
      <scope>test</scope>
      <exclusions>
        <!-- Only for its ProtoClient. -->
        <exclusion>
          <groupId>io.kubernetes</groupId>
          <artifactId>client-java-proto</artifactId>
        </exclusion>
        <exclusion>
          <groupId>com.google.protobuf</groupId>
          <artifactId>protobuf-java</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
    <dependency>
      <groupId>org.slf4j</groupId>
      <artifactId>slf4j-nop</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>net.jqwik</groupId>
      <artifactId>jqwik</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <profiles>
    <profile>
      <!-- The helpers of other modules' tests are not built with -Dmaven.test.skip. -->
      <id>tests</id>
      <activation>
        <property>
          <name>!maven.test.skip</name>
        </property>
      </activation>
      <dependencies>
        <dependency>
          <groupId>io.github.csihealth</groupId>
          <artifactId>csi-health-reconcile</artifactId>
          <type>test-jar</type>
          <scope>test</scope>
        </dependency>
        <dependency>
          <groupId>io.github.csihealth</groupId>
          <artifactId>csi-health-runtime</artifactId>
          <type>test-jar</type>
          <scope>test</scope>
        </dependency>
        <dependency>
          <groupId>io.github.csihealth</groupId>
          <artifactId>csi-health-testkit</artifactId>
          <type>test-jar</type>
          <scope>test</scope>
        </dependency>
      </dependencies>
    </profile>
    <profile>
      <!-- ".ci/nightly safety-mutants" runs it. -->
      <id>safety-mutations</id>
      <build>
        <plugins>
          <plugin>
            <groupId>org.pitest</groupId>
            <artifactId>pitest-maven</artifactId>
            <configuration>
              <mutators combine.self="override">
                <mutator>DEFAULTS</mutator>
              </mutators>
              <avoidCallsTo>io.github.csihealth.runtime.internal.supervision.Log</avoidCallsTo>
              <parseSurefireConfig>false</parseSurefireConfig>
              <excludedGroups>nightly</excludedGroups>
              <!-- These tests mostly wait. With a shorter timeout, the start of a JVM could count as a kill. -->
              <threads>6</threads>
              <timeoutConstant>30000</timeoutConstant>
              <mutationUnitSize>10</mutationUnitSize>
            </configuration>
            <executions>
              <execution>
                <id>replacement</id>
                <phase>process-test-classes</phase>
                <goals>
                  <goal>mutationCoverage</goal>
                </goals>
                <configuration>
                  <targetClasses>*.operator.VolumeReplacer,*.operator.ClusterReader,*.operator.ReplacementChecker,*.operator.HealthWatcher</targetClasses>
                  <!-- The methods of HealthWatcher that take no part in a replacement. -->
                  <excludedMethods>*init*,awaitCaughtUp,mayActOn*,builder,claim,close,*start*,*atch*,*ness*,*new*,refreshView,isNamespaceScoped,on*Change,of*,requirePods</excludedMethods>
                  <targetTests>*.operator.VolumeReplacerTest,*.operator.ReplacementListsTest</targetTests>
                  <reportsDirectory>${project.build.directory}/pit-reports/replacement</reportsDirectory>
                  <mutationThreshold>80</mutationThreshold>
                </configuration>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
    <profile>
      <!-- ".ci/nightly operator-mutants" runs it. -->
      <id>rule-mutations</id>
      <build>
        <plugins>
          <plugin>
            <groupId>org.pitest</groupId>
            <artifactId>pitest-maven</artifactId>
            <executions>
              <execution>
                <id>rules</id>
                <phase>process-test-classes</phase>
                <goals>
                  <goal>mutationCoverage</goal>
                </goals>
                <configuration>
                  <!-- These classes do the I/O, and these tests run them on a server. The profile above mutates those that take part in a replacement. -->
                  <excludedClasses>*.HealthWatcher*,*.VolumeReplacer*,*.ActionChecker*,*.ClusterReader*,*.ClusterWatches*,*.ReplacementChecker*,*.WatcherListeners*</excludedClasses>
                  <excludedTestClasses combine.self="override">*.Watcher*,*.May*,*RealTest,*.AgesInTheTestkitTest,*.Fabric8*,*.ReplacementHistoryTest,*.ReplacementListsTest,*.TrustWithoutHeartbeatTest,*.VolumeReplacerTest,*.WorkloadClaimsTest</excludedTestClasses>
                  <!-- As for the engine, whose test helpers have MutationDiscovery. -->
                  <excludedGroups>slow,nightly,exhaustive</excludedGroups>
                  <jvmArgs combine.children="append">
                    <value>-Djunit.jupiter.extensions.autodetection.enabled=true</value>
                  </jvmArgs>
                </configuration>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
  </profiles>
</project>
