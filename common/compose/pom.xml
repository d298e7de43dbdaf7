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
  <artifactId>mure-compose</artifactId>
  <name>Mure :: compose</name>
  <description>Converts between Compose files and stack specs.</description>

  <dependencies>
    <dependency>
      <groupId>dev.mure</groupId>
      <artifactId>mure-docker</artifactId>
    </dependency>
    <dependency>
      <groupId>dev.mure</groupId>
      <artifactId>mure-node</artifactId>
    </dependency>
    <dependency>
      <groupId>dev.mure</groupId>
      <artifactId>mure-proto</artifactId>
    </dependency>
    <dependency>
      <groupId>dev.mure</groupId>
      <artifactId>mure-spec</artifactId>
    </dependency>
    <dependency>
      <groupId>com.google.protobuf</groupId>
      <artifactId>protobuf-java</artifactId>
    </dependency>
    <dependency>
      <groupId>org.snakeyaml</groupId>
      <artifactId>snakeyaml-engine</artifactId>
    </dependency>
    <dependency>
      <groupId>org.jspecify</groupId>
      <artifactId>jspecify</artifactId>
    </dependency>
    <dependency>
      <groupId>org.junit.jupiter</groupId>
      <artifactId>junit-jupiter</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.assertj</groupId>
      <artifactId>assertj-core</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>dev.mure</groupId>
      <artifactId>mure-testing</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>
</project>
