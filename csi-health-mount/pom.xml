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

  <artifactId>csi-health-mount</artifactId>
  <name>CSI health: mount checks</name>
  <description>Finds broken mounts and block devices on Linux, for a CSI node plugin or a node agent</description>

  <properties>
    <csihealth.moduleName>io.github.csihealth.csi.mount</csihealth.moduleName>
  </properties>

  <dependencies>
    <dependency>
      <groupId>io.github.csihealth</groupId>
      <artifactId>csi-health-grpc</artifactId>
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
      <groupId>io.grpc</groupId>
      <artifactId>grpc-inprocess</artifactId>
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
          <artifactId>csi-health-grpc</artifactId>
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
            <executions>
              <execution>
                <id>probes</id>
                <phase>process-test-classes</phase>
                <goals>
                  <goal>mutationCoverage</goal>
                </goals>
                <configuration>
                  <targetClasses>*.mount.ReadPolicy,*.mount.WriteProbe,*.mount.Watchdog*</targetClasses>
                  <targetTests>*.mount.WriteProbeTest,*.mount.WatchdogTest,*.mount.QueuingDevicesTest,*.mount.DeviceStackTest,*.mount.BlockedCheckTest,*.mount.StuckIoTest</targetTests>
                  <reportsDirectory>${project.build.directory}/pit-reports/probes</reportsDirectory>
                  <!-- Writes that fail are tested on real storage in tests/kernel, which PIT does not run. -->
                  <mutationThreshold>50</mutationThreshold>
                </configuration>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
  </profiles>
</project>
