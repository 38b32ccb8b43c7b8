<?xml version="1.0" encoding="UTF-8"?>
<!-- Starts Gradle. The host is build.gradle, with the sources of the fabric8 host. -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>

  <groupId>example</groupId>
  <artifactId>gradle</artifactId>
  <version>1.0</version>
  <packaging>pom</packaging>

  <properties>
    <host.command>build/install/gradle/bin/gradle</host.command>
  </properties>

  <build>
    <plugins>
      <plugin>
        <groupId>org.codehaus.mojo</groupId>
        <artifactId>exec-maven-plugin</artifactId>
        <version>@exec-maven-plugin.version@</version>
        <configuration>
          <executable>bash</executable>
          <arguments>
            <argument>with-gradle</argument>
            <argument>--no-daemon</argument>
            <argument>-Dmaven.repo.local=${settings.localRepository}</argument>
            <argument>-PsdkVersion=@project.version@</argument>
            <argument>test</argument>
            <argument>installDist</argument>
            <argument>checkJars</argument>
          </arguments>
        </configuration>
      </plugin>
    </plugins>
  </build>
</project>
