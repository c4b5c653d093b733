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
    <!-- An application needs no JVM flag, so the tests have none. -->
    <agrona.version>${agrona1.version}</agrona.version>
    <flotilla.jvm.flags/>
  </properties>

  <dependencies>
    <!-- Agrona 1.23. The other dependencies exclude theirs, because Gradle would take the highest version. -->
    <dependency><groupId>org.agrona</groupId><artifactId>agrona</artifactId></dependency>
    <dependency>
      <groupId>io.flotilla</groupId><artifactId>flotilla-shards</artifactId>
      <exclusions><exclusion><groupId>org.agrona</groupId><artifactId>agrona</artifactId></exclusion></exclusions>
    </dependency>
    <dependency>
      <groupId>io.flotilla</groupId><artifactId>flotilla-rocksdb</artifactId><version>${project.version}</version>
      <exclusions><exclusion><groupId>org.agrona</groupId><artifactId>agrona</artifactId></exclusion></exclusions>
    </dependency>
    <dependency>
      <groupId>io.flotilla</groupId><artifactId>flotilla-json</artifactId><version>${project.version}</version>
      <exclusions><exclusion><groupId>org.agrona</groupId><artifactId>agrona</artifactId></exclusion></exclusions>
    </dependency>
    <!-- Spring Boot 3 manages Netty 4.1, so the server gets the transport that has its own Netty. -->
    <dependency>
      <groupId>io.flotilla</groupId><artifactId>flotilla-server</artifactId>
      <exclusions>
        <exclusion><groupId>io.flotilla</groupId><artifactId>flotilla-raft-transport</artifactId></exclusion>
        <exclusion><groupId>org.agrona</groupId><artifactId>agrona</artifactId></exclusion>
      </exclusions>
    </dependency>
    <dependency>
      <groupId>io.flotilla</groupId><artifactId>flotilla-raft-transport-shaded</artifactId><version>${project.version}</version>
      <exclusions><exclusion><groupId>org.agrona</groupId><artifactId>agrona</artifactId></exclusion></exclusions>
    </dependency>
    <!-- The older version, because Gradle would raise an application to a newer one. The application's own version replaces it. -->
    <dependency><groupId>org.springframework.boot</groupId><artifactId>spring-boot-starter</artifactId><version>${spring-boot3.version}</version></dependency>
    <!-- The two versions have their health indicators in different packages. Each is used only if the application has it. -->
    <dependency><groupId>org.springframework.boot</groupId><artifactId>spring-boot-actuator</artifactId><version>${spring-boot3.version}</version><scope>provided</scope></dependency>
    <dependency>
      <groupId>org.springframework.boot</groupId><artifactId>spring-boot-health</artifactId><version>${spring-boot4.version}</version><scope>provided</scope>
      <exclusions><exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion></exclusions>
    </dependency>
    <!-- The compiler warns without the annotations that those two carry. -->
    <dependency><groupId>com.fasterxml.jackson.core</groupId><artifactId>jackson-annotations</artifactId><version>2.21</version><scope>provided</scope></dependency>
    <!-- For problem details, which only an application with Spring MVC gets. -->
    <dependency><groupId>org.springframework</groupId><artifactId>spring-webmvc</artifactId><version>${spring6.version}</version><scope>provided</scope></dependency>
    <dependency><groupId>jakarta.servlet</groupId><artifactId>jakarta.servlet-api</artifactId><version>6.0.0</version><scope>provided</scope></dependency>
    <!-- For @FlotillaTest. An application's tests have them from spring-boot-starter-test. -->
    <dependency><groupId>org.springframework.boot</groupId><artifactId>spring-boot-test</artifactId><version>${spring-boot3.version}</version><scope>provided</scope></dependency>
    <dependency><groupId>org.springframework</groupId><artifactId>spring-test</artifactId><version>${spring6.version}</version><scope>provided</scope></dependency>
    <dependency><groupId>org.junit.jupiter</groupId><artifactId>junit-jupiter-api</artifactId><scope>provided</scope></dependency>
    <dependency><groupId>com.fasterxml.jackson.core</groupId><artifactId>jackson-databind</artifactId><version>${jackson.version}</version><scope>test</scope></dependency>
    <dependency><groupId>org.awaitility</groupId><artifactId>awaitility</artifactId><scope>test</scope></dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <!-- The tests run on Spring Boot 3, which would load the auto-configuration in this jar of version 4. -->
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-surefire-plugin</artifactId>
        <configuration>
          <classpathDependencyExcludes><exclude>org.springframework.boot:spring-boot-health</exclude></classpathDependencyExcludes>
        </configuration>
      </plugin>
    </plugins>
  </build>
</project>
