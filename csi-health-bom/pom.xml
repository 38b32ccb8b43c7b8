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

  <artifactId>csi-health-bom</artifactId>
  <packaging>pom</packaging>
  <name>CSI health: BOM</name>
  <description>The versions of the modules of the CSI health SDK</description>

  <dependencyManagement>
    <dependencies>
      <dependency>
        <groupId>io.github.csihealth</groupId>
        <artifactId>csi-health-model</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.github.csihealth</groupId>
        <artifactId>csi-health-reconcile</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.github.csihealth</groupId>
        <artifactId>csi-health-proto</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.github.csihealth</groupId>
        <artifactId>csi-health-grpc</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.github.csihealth</groupId>
        <artifactId>csi-health-runtime</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.github.csihealth</groupId>
        <artifactId>csi-health-testkit</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.github.csihealth</groupId>
        <artifactId>csi-health-mount</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.github.csihealth</groupId>
        <artifactId>csi-health-operator</artifactId>
        <version>${project.version}</version>
      </dependency>
    </dependencies>
  </dependencyManagement>

  <build>
    <plugins>
      <plugin>
        <groupId>org.codehaus.mojo</groupId>
        <artifactId>flatten-maven-plugin</artifactId>
        <configuration>
          <!-- Only those above. With the parent, a user would get all versions that it manages. -->
          <pomElements>
            <dependencyManagement>extended_interpolate</dependencyManagement>
          </pomElements>
          <updatePomFile>true</updatePomFile>
        </configuration>
      </plugin>
    </plugins>
  </build>
</project>
