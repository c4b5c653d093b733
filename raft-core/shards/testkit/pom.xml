<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent><groupId>io.flotilla</groupId><artifactId>flotilla-parent</artifactId><version>0.14.0</version><relativePath>../../../pom.xml</relativePath></parent>
  <artifactId>flotilla-shards-testkit</artifactId>
  <name>Flotilla: test kit for shards</name>
  <description>Runs a sharded service on servers in the test's JVM, or in the simulator</description>

  <properties><flotilla.module>io.flotilla.shards.testkit</flotilla.module></properties>

  <dependencies>
    <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-shards</artifactId></dependency>
    <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-server</artifactId></dependency>
    <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-rocksdb</artifactId><version>${project.version}</version></dependency>
    <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-testkit</artifactId><version>${project.version}</version></dependency>
    <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-json</artifactId><version>${project.version}</version><optional>true</optional></dependency>
    <dependency><groupId>org.awaitility</groupId><artifactId>awaitility</artifactId><scope>test</scope></dependency>
  </dependencies>
</project>
