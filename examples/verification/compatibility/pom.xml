<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent><groupId>io.flotilla</groupId><artifactId>flotilla-examples</artifactId><version>0.14.0</version><relativePath>../../pom.xml</relativePath></parent>
  <artifactId>flotilla-compatibility</artifactId>
  <name>Flotilla: compatibility tests</name>

  <!-- Tests only: signatures, settings and data of releases, against the code of today. -->
  <dependencies>
    <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-example-kv</artifactId><version>${project.version}</version><scope>test</scope></dependency>
    <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-rocksdb</artifactId><version>${project.version}</version><scope>test</scope></dependency>
    <dependency>
      <groupId>io.flotilla</groupId><artifactId>flotilla-spring-boot-starter</artifactId><version>${project.version}</version><scope>test</scope>
      <!-- The signatures need no logging of Spring Boot. -->
      <exclusions><exclusion><groupId>org.springframework.boot</groupId><artifactId>spring-boot-starter-logging</artifactId></exclusion></exclusions>
    </dependency>
    <!-- The signatures of @FlotillaTest name its types. -->
    <dependency><groupId>org.springframework.boot</groupId><artifactId>spring-boot-test</artifactId><version>${spring-boot.version}</version><scope>test</scope></dependency>
    <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-cli</artifactId><scope>test</scope></dependency>
    <dependency>
      <groupId>io.flotilla</groupId><artifactId>flotilla-shards-testkit</artifactId><version>${project.version}</version><scope>test</scope>
      <!-- The test jars below have the same classes. -->
      <exclusions><exclusion><groupId>io.flotilla</groupId><artifactId>flotilla-testkit</artifactId></exclusion></exclusions>
    </dependency>
    <dependency><groupId>com.tngtech.archunit</groupId><artifactId>archunit</artifactId><scope>test</scope></dependency>
    <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-raft-core</artifactId><type>test-jar</type><scope>test</scope></dependency>
    <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-statemachine</artifactId><type>test-jar</type><scope>test</scope></dependency>
    <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-example-infrastructure</artifactId><version>${project.version}</version><scope>test</scope></dependency>
  </dependencies>

  <profiles>
    <profile>
      <!-- .ci/run has a phase for this module's tests, so its phases "slow" and "long" skip them. -->
      <id>tested-in-its-own-phase</id>
      <activation><property><name>flotilla.compatibility.skip</name></property></activation>
      <properties><skipTests>true</skipTests></properties>
    </profile>
  </profiles>
</project>
