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

  <artifactId>csi-health-tests</artifactId>
  <packaging>pom</packaging>
  <name>CSI health: tests</name>
  <description>Tests of the whole project, and benchmarks; none of them is published</description>

  <modules>
    <module>project-checks</module>
    <module>consumers</module>
    <module>end-to-end</module>
    <module>benchmarks</module>
  </modules>

  <properties>
    <flatten.skip>true</flatten.skip>
    <maven.deploy.skip>true</maven.deploy.skip>
    <maven.install.skip>true</maven.install.skip>
  </properties>
</project>
