<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent><groupId>io.flotilla</groupId><artifactId>flotilla-examples</artifactId><version>0.14.0</version></parent>
  <artifactId>flotilla-example-kv</artifactId>
  <name>Flotilla example: a replicated key-value store</name>

  <!-- src/dist/THIRD-PARTY-NOTICES.txt lists every runtime dependency. -->
  <dependencies>
    <dependency><groupId>org.lmdbjava</groupId><artifactId>lmdbjava</artifactId></dependency>
    <!-- The HTTP front end. -->
    <dependency><groupId>io.netty</groupId><artifactId>netty-codec-http</artifactId></dependency>
    <!-- Faster TLS between nodes. -->
    <dependency><groupId>io.netty</groupId><artifactId>netty-tcnative-boringssl-static</artifactId><scope>runtime</scope></dependency>
    <!-- The generated Thrift types. -->
    <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-kv-client</artifactId><version>${project.version}</version></dependency>
    <!-- Certificates, tables and text files, as in the tool flotilla. -->
    <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-cli</artifactId></dependency>
    <!-- /metrics. -->
    <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-micrometer</artifactId></dependency>
    <dependency>
      <groupId>io.micrometer</groupId><artifactId>micrometer-registry-prometheus</artifactId><version>${micrometer.version}</version>
    </dependency>
    <!-- The command line and its progress bars. -->
    <dependency><groupId>info.picocli</groupId><artifactId>picocli</artifactId></dependency>
    <dependency><groupId>me.tongfei</groupId><artifactId>progressbar</artifactId><version>0.10.2</version></dependency>
    <!-- The console's charts. ConsoleFiles names this version. -->
    <dependency><groupId>org.webjars.npm</groupId><artifactId>uplot</artifactId><version>1.6.30</version></dependency>
    <!-- Makes certificates for tests. -->
    <dependency><groupId>io.netty</groupId><artifactId>netty-pkitesting</artifactId><scope>test</scope></dependency>
    <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-raft-core</artifactId><type>test-jar</type><scope>test</scope></dependency>
    <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-statemachine</artifactId><type>test-jar</type><scope>test</scope></dependency>
    <!-- The test kit reads histories with it. -->
    <dependency><groupId>com.fasterxml.jackson.core</groupId><artifactId>jackson-core</artifactId><version>${jackson.version}</version><scope>test</scope></dependency>
    <dependency><groupId>com.google.code.gson</groupId><artifactId>gson</artifactId></dependency>
    <dependency><groupId>com.code-intelligence</groupId><artifactId>jazzer-junit</artifactId><scope>test</scope></dependency>
    <dependency><groupId>com.tngtech.archunit</groupId><artifactId>archunit</artifactId><scope>test</scope></dependency>
    <!-- Free ports and child JVMs for tests. -->
    <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-example-infrastructure</artifactId><version>${project.version}</version><scope>test</scope></dependency>
  </dependencies>
  <build>
    <resources>
      <resource><directory>src/main/resources</directory></resource>
      <!-- The version. The console's scripts must not be filtered: they contain ${...}. -->
      <resource><directory>src/main/filtered</directory><filtering>true</filtering></resource>
    </resources>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-assembly-plugin</artifactId>
        <version>3.8.0</version>
        <executions>
          <execution>
            <id>distribution</id>
            <phase>package</phase>
            <goals><goal>single</goal></goals>
            <configuration>
              <descriptors><descriptor>src/assembly/distribution.xml</descriptor></descriptors>
              <finalName>flotilla-kv-${project.version}</finalName>
              <appendAssemblyId>false</appendAssemblyId>
              <attach>false</attach>
            </configuration>
          </execution>
        </executions>
      </plugin>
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
  <profiles>
    <profile>
      <id>launch</id>
      <activation><property><name>flotilla.launch</name></property></activation>
      <properties><assembly.skipAssembly>true</assembly.skipAssembly></properties>
    </profile>
  </profiles>
</project>
