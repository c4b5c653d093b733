<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent><groupId>io.flotilla</groupId><artifactId>flotilla-parent</artifactId><version>0.14.0</version><relativePath>../../pom.xml</relativePath></parent>
  <artifactId>flotilla-shards</artifactId>
  <name>Flotilla: shards</name>

  <properties><flotilla.module>io.flotilla.shards</flotilla.module></properties>

  <dependencies>
    <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-raft-core</artifactId></dependency>
    <!-- Only servers need these two. -->
    <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-rocksdb</artifactId><version>${project.version}</version><optional>true</optional></dependency>
    <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-server</artifactId><optional>true</optional></dependency>
    <!-- Only entities need it. -->
    <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-json</artifactId><version>${project.version}</version><optional>true</optional></dependency>
    <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-statemachine</artifactId><type>test-jar</type></dependency>
    <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-raft-core</artifactId><type>test-jar</type></dependency>
    <dependency><groupId>com.code-intelligence</groupId><artifactId>jazzer-junit</artifactId><scope>test</scope></dependency>
    <dependency><groupId>ch.qos.logback</groupId><artifactId>logback-classic</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.awaitility</groupId><artifactId>awaitility</artifactId><scope>test</scope></dependency>
    <dependency><groupId>com.tngtech.archunit</groupId><artifactId>archunit</artifactId><scope>test</scope></dependency>
  </dependencies>
</project>
