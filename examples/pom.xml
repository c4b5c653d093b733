<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent><groupId>io.flotilla</groupId><artifactId>flotilla-parent</artifactId><version>0.14.0</version></parent>
  <artifactId>flotilla-examples</artifactId>
  <name>Flotilla: examples</name>
  <packaging>pom</packaging>
  <properties>
    <flotilla.module>io.flotilla.example</flotilla.module>
    <!-- Programs to run and to read, no artifacts to depend on. -->
    <maven.install.skip>true</maven.install.skip>
    <maven.deploy.skip>true</maven.deploy.skip>
    <maven.source.skip>true</maven.source.skip>
    <maven.javadoc.skip>true</maven.javadoc.skip>
  </properties>
  <modules>
    <module>hello</module>
    <module>counters</module>
    <module>orders</module>
    <module>ledger</module>
    <module>tenants</module>
    <module>documents</module>
    <module>kv/client</module>
    <module>kv</module>
    <module>kv/demo</module>
    <module>ondisk</module>
    <module>verification/infrastructure</module>
    <module>benchmark</module>
    <module>verification/chaos</module>
    <module>verification/integration</module>
    <module>verification/compatibility</module>
    <module>verification/compatibility/orders</module>
  </modules>
  <dependencies>
    <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-raft-core</artifactId></dependency>
    <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-raft-logdb</artifactId></dependency>
    <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-raft-transport</artifactId></dependency>
    <dependency><groupId>ch.qos.logback</groupId><artifactId>logback-classic</artifactId></dependency>
    <dependency><groupId>org.awaitility</groupId><artifactId>awaitility</artifactId><scope>test</scope></dependency>
  </dependencies>
  <profiles>
    <profile>
      <!-- The other systems of the comparison are built only when examples/compare.sh needs them, or with -Ppeers. -->
      <id>peers</id>
      <activation><property><name>flotilla.launch</name><value>benchmark/peers</value></property></activation>
      <modules><module>benchmark/peers</module></modules>
    </profile>
  </profiles>
</project>
