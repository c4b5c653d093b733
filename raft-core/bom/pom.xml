<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <!-- Without a parent: importing it brings the versions of Flotilla's artifacts and nothing else. -->
  <groupId>io.flotilla</groupId>
  <artifactId>flotilla-bom</artifactId>
  <version>0.14.0</version>
  <packaging>pom</packaging>
  <name>Flotilla: bill of materials</name>

  <dependencyManagement>
    <dependencies>
      <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-statemachine</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-statemachine</artifactId><version>${project.version}</version><type>test-jar</type></dependency>
      <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-rocksdb</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-raft-core</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-raft-core</artifactId><version>${project.version}</version><type>test-jar</type></dependency>
      <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-raft-logdb</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-raft-transport</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-raft-transport-shaded</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-testkit</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-shards</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-shards-testkit</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-server</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-micrometer</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-json</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-spring-boot-starter</artifactId><version>${project.version}</version></dependency>
    </dependencies>
  </dependencyManagement>

  <!-- There is nothing to format here; mvn spotless:apply at the root asks every module. -->
  <build><plugins><plugin><groupId>com.diffplug.spotless</groupId><artifactId>spotless-maven-plugin</artifactId><version>3.12.0</version></plugin></plugins></build>
</project>
