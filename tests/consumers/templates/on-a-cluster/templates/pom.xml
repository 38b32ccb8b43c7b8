<?xml version="1.0" encoding="UTF-8"?>
<!-- Builds the templates, which setup.groovy copies here, together with the tests on a cluster. -->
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
    <module>..</module>
  </modules>
</project>
