<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent><groupId>io.flotilla</groupId><artifactId>flotilla-examples</artifactId><version>0.14.0</version></parent>
  <artifactId>flotilla-example-benchmark</artifactId>
  <name>Flotilla example: benchmark</name>

  <dependencies>
    <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-micrometer</artifactId></dependency>
    <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-cli</artifactId></dependency>
    <dependency><groupId>info.picocli</groupId><artifactId>picocli</artifactId></dependency>
    <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-example-infrastructure</artifactId><version>${project.version}</version></dependency>
    <dependency><groupId>org.hdrhistogram</groupId><artifactId>HdrHistogram</artifactId></dependency>
    <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-raft-core</artifactId><type>test-jar</type><scope>test</scope></dependency>
    <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-statemachine</artifactId><type>test-jar</type><scope>test</scope></dependency>
    <!-- The sharded store that is compared with etcd and RheaKV. -->
    <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-shards</artifactId></dependency>
    <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-rocksdb</artifactId><version>${project.version}</version></dependency>
    <!-- Its Thrift structs, for the benchmark of serialization. -->
    <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-example-ondisk</artifactId><version>${project.version}</version></dependency>
    <!-- The applications that orders.sh and documents.sh measure. The orders' rules need no Spring Boot. -->
    <dependency>
      <groupId>io.flotilla</groupId><artifactId>flotilla-example-orders</artifactId><version>${project.version}</version>
      <exclusions><exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion></exclusions>
    </dependency>
    <dependency>
      <groupId>io.flotilla</groupId><artifactId>flotilla-compatibility-orders</artifactId><version>${project.version}</version>
      <exclusions><exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion></exclusions>
    </dependency>
    <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-json</artifactId><version>${project.version}</version></dependency>
    <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-example-documents</artifactId><version>${project.version}</version></dependency>
    <!-- The small benchmarks: protocol step and save path. -->
    <dependency><groupId>org.openjdk.jmh</groupId><artifactId>jmh-core</artifactId></dependency>
    <!-- The certificates and the recommended provider for runs with TLS. -->
    <dependency><groupId>io.netty</groupId><artifactId>netty-pkitesting</artifactId></dependency>
    <dependency><groupId>io.netty</groupId><artifactId>netty-tcnative-boringssl-static</artifactId><scope>runtime</scope></dependency>
    <!-- Writes and reads the results. -->
    <dependency><groupId>com.google.code.gson</groupId><artifactId>gson</artifactId></dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-compiler-plugin</artifactId>
        <configuration>
          <annotationProcessorPaths combine.children="append">
            <path><groupId>org.openjdk.jmh</groupId><artifactId>jmh-generator-annprocess</artifactId><version>${jmh.version}</version></path>
          </annotationProcessorPaths>
        </configuration>
      </plugin>
      <!-- Copies the dependencies for the scripts' class path. -->
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-dependency-plugin</artifactId>
        <executions>
          <execution>
            <id>lib</id>
            <phase>package</phase>
            <goals><goal>copy-dependencies</goal></goals>
            <configuration>
              <includeScope>runtime</includeScope>
              <outputDirectory>${project.build.directory}/lib</outputDirectory>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
