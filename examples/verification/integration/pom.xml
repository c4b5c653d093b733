<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent><groupId>io.flotilla</groupId><artifactId>flotilla-examples</artifactId><version>0.14.0</version><relativePath>../../pom.xml</relativePath></parent>
  <artifactId>flotilla-integration</artifactId>
  <name>Flotilla: integration tests</name>

  <!-- Tests only: the library's modules together, on real disks, sockets and threads. -->
  <dependencies>
    <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-shards</artifactId><scope>test</scope></dependency>
    <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-server</artifactId><scope>test</scope></dependency>
    <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-json</artifactId><version>${project.version}</version><scope>test</scope></dependency>
    <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-rocksdb</artifactId><version>${project.version}</version><scope>test</scope></dependency>
    <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-statemachine</artifactId><type>test-jar</type><scope>test</scope></dependency>
    <!-- Free ports and child JVMs. -->
    <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-example-infrastructure</artifactId><version>${project.version}</version><scope>test</scope></dependency>
    <!-- The manual's code for metrics. -->
    <dependency><groupId>io.micrometer</groupId><artifactId>micrometer-core</artifactId><scope>test</scope></dependency>
    <!-- Makes certificates. -->
    <dependency><groupId>io.netty</groupId><artifactId>netty-pkitesting</artifactId><scope>test</scope></dependency>
  </dependencies>
</project>
