<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>dev.mure</groupId>
    <artifactId>mure</artifactId>
    <version>0.1.0-SNAPSHOT</version>
    <relativePath>../../pom.xml</relativePath>
  </parent>
  <artifactId>mure-picocli</artifactId>
  <name>Mure :: picocli</name>
  <description>
    Picocli, recompiled from its published sources for Mure's JDK. The official jar targets Java 5, and classes that old
    cannot be stored in an AOT cache, so every command would load and verify them again.
  </description>

  <build>
    <sourceDirectory>${project.build.directory}/picocli-sources</sourceDirectory>
    <plugins>
      <plugin>
        <artifactId>maven-dependency-plugin</artifactId>
        <executions>
          <execution>
            <id>sources</id>
            <goals>
              <goal>unpack</goal>
            </goals>
            <phase>generate-sources</phase>
            <configuration>
              <artifactItems>
                <artifactItem>
                  <groupId>info.picocli</groupId>
                  <artifactId>picocli</artifactId>
                  <version>${picocli.version}</version>
                  <classifier>sources</classifier>
                  <includes>**/*.java</includes>
                  <outputDirectory>${project.build.sourceDirectory}</outputDirectory>
                </artifactItem>
              </artifactItems>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <!-- Third-party code: compiled without the quality gates, which is faster. -->
        <artifactId>maven-compiler-plugin</artifactId>
        <configuration>
          <failOnWarning>false</failOnWarning>
          <showWarnings>false</showWarnings>
          <compilerArgs combine.self="override">
            <arg>-Xlint:none</arg>
            <arg>-proc:none</arg>
          </compilerArgs>
          <annotationProcessorPaths combine.self="override" />
        </configuration>
      </plugin>
    </plugins>
  </build>
</project>
