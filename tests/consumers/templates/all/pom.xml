<?xml version="1.0" encoding="UTF-8"?>
<!-- Builds the templates of examples/standalone together. -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>

  <groupId>example</groupId>
  <artifactId>templates</artifactId>
  <version>1.0</version>
  <packaging>pom</packaging>

  <modules>
    <module>controller</module>
    <module>driver</module>
    <module>reader</module>
    <module>operator</module>
    <module>spring</module>
  </modules>

  <profiles>
    <profile>
      <!-- The project on-a-cluster copies this POM into a subfolder, and adds itself as a module. -->
      <id>on-a-cluster</id>
      <modules>
        <module>..</module>
      </modules>
    </profile>
  </profiles>
</project>
