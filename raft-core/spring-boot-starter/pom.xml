<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent><groupId>io.flotilla</groupId><artifactId>flotilla-parent</artifactId><version>0.14.0</version><relativePath>../../pom.xml</relativePath></parent>
  <artifactId>flotilla-spring-boot-starter</artifactId>
  <name>Flotilla: Spring Boot starter</name>

  <properties>
    <flotilla.module>io.flotilla.spring</flotilla.module>
    <!-- The version of Spring Boot 4, whose tests do not run on JUnit 5. -->
    <junit.version>6.1.3</junit.version>
  </properties>

  <dependencies>
    <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-shards</artifactId></dependency>
    <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-rocksdb</artifactId><version>${project.version}</version></dependency>
    <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-json</artifactId><version>${project.version}</version></dependency>
    <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-server</artifactId></dependency>
    <dependency><groupId>org.springframework.boot</groupId><artifactId>spring-boot-starter</artifactId><version>${spring-boot.version}</version></dependency>
    <!-- For the health indicators, which only an application with Actuator gets. -->
    <dependency><groupId>org.springframework.boot</groupId><artifactId>spring-boot-health</artifactId><version>${spring-boot.version}</version><scope>provided</scope></dependency>
    <!-- The compiler warns without the annotations that their classes carry. -->
    <dependency><groupId>com.fasterxml.jackson.core</groupId><artifactId>jackson-annotations</artifactId><version>2.23</version><scope>provided</scope></dependency>
    <!-- For problem details, which only an application with Spring MVC gets. -->
    <dependency><groupId>org.springframework</groupId><artifactId>spring-webmvc</artifactId><version>${spring.version}</version><scope>provided</scope></dependency>
    <dependency><groupId>jakarta.servlet</groupId><artifactId>jakarta.servlet-api</artifactId><version>6.1.0</version><scope>provided</scope></dependency>
    <!-- For @FlotillaTest. An application's tests have them from spring-boot-starter-test. -->
    <dependency><groupId>org.springframework.boot</groupId><artifactId>spring-boot-test</artifactId><version>${spring-boot.version}</version><scope>provided</scope></dependency>
    <dependency><groupId>org.springframework</groupId><artifactId>spring-test</artifactId><version>${spring.version}</version><scope>provided</scope></dependency>
    <dependency><groupId>org.junit.jupiter</groupId><artifactId>junit-jupiter-api</artifactId><scope>provided</scope></dependency>
    <dependency><groupId>com.fasterxml.jackson.core</groupId><artifactId>jackson-databind</artifactId><version>${jackson.version}</version><scope>test</scope></dependency>
    <dependency><groupId>org.awaitility</groupId><artifactId>awaitility</artifactId><scope>test</scope></dependency>
  </dependencies>
</project>
