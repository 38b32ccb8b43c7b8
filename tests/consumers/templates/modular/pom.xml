<?xml version="1.0" encoding="UTF-8"?>
<!-- The driver template, the mount checks, a controller and an operator, on the module path. -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>

  <groupId>example</groupId>
  <artifactId>modular</artifactId>
  <version>1.0</version>

  <properties>
    <maven.compiler.release>${java.specification.version}</maven.compiler.release>
    <project.build.sourceEncoding>UTF-8</project.build.sourceEncoding>
  </properties>

  <dependencies>
    <dependency>
      <groupId>io.github.csihealth</groupId>
      <artifactId>csi-health-operator</artifactId>
      <version>@project.version@</version>
    </dependency>
    <dependency>
      <groupId>io.github.csihealth</groupId>
      <artifactId>csi-health-mount</artifactId>
      <version>@project.version@</version>
    </dependency>
    <dependency>
      <groupId>io.grpc</groupId>
      <artifactId>grpc-netty</artifactId>
      <version>@grpc.version@</version>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <artifactId>maven-compiler-plugin</artifactId>
        <version>@maven-compiler-plugin.version@</version>
      </plugin>
      <plugin>
        <artifactId>maven-surefire-plugin</artifactId>
        <version>@maven-surefire-plugin.version@</version>
      </plugin>
    </plugins>
  </build>
</project>
