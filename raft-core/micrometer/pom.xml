<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent><groupId>io.flotilla</groupId><artifactId>flotilla-parent</artifactId><version>0.14.0</version><relativePath>../../pom.xml</relativePath></parent>
  <artifactId>flotilla-micrometer</artifactId>
  <name>Flotilla: Micrometer binder</name>

  <properties><flotilla.module>io.flotilla.micrometer</flotilla.module></properties>

  <dependencies>
    <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-raft-core</artifactId></dependency>
    <dependency><groupId>io.micrometer</groupId><artifactId>micrometer-core</artifactId></dependency>
    <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-raft-core</artifactId><type>test-jar</type></dependency>
    <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-raft-logdb</artifactId><scope>test</scope></dependency>
    <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-raft-transport</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.awaitility</groupId><artifactId>awaitility</artifactId><scope>test</scope></dependency>
    <dependency><groupId>ch.qos.logback</groupId><artifactId>logback-classic</artifactId><scope>test</scope></dependency>
  </dependencies>
</project>
