<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent><groupId>io.flotilla</groupId><artifactId>flotilla-parent</artifactId><version>0.14.0</version></parent>
  <artifactId>flotilla-raft-transport</artifactId>
  <name>Flotilla: transport over Netty</name>

  <properties><flotilla.module>io.flotilla.transport</flotilla.module></properties>

  <dependencies>
    <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-raft-core</artifactId></dependency>
    <!-- Only what the transport uses of Netty: no HTTP codecs here. -->
    <dependency><groupId>io.netty</groupId><artifactId>netty-handler</artifactId></dependency>
    <!-- Native epoll where the platform has it; NIO otherwise. -->
    <dependency><groupId>io.netty</groupId><artifactId>netty-transport-native-epoll</artifactId><classifier>linux-x86_64</classifier></dependency>
    <dependency><groupId>io.netty</groupId><artifactId>netty-transport-native-epoll</artifactId><classifier>linux-aarch_64</classifier></dependency>
    <dependency><groupId>io.netty</groupId><artifactId>netty-transport-classes-epoll</artifactId></dependency>
    <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-raft-core</artifactId><type>test-jar</type></dependency>
    <!-- Used for TLS if the application adds it. -->
    <dependency><groupId>io.netty</groupId><artifactId>netty-tcnative-classes</artifactId><scope>provided</scope></dependency>
    <dependency><groupId>io.netty</groupId><artifactId>netty-tcnative-boringssl-static</artifactId><scope>test</scope></dependency>
    <!-- Makes certificates for the TLS tests. -->
    <dependency><groupId>io.netty</groupId><artifactId>netty-pkitesting</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.awaitility</groupId><artifactId>awaitility</artifactId><scope>test</scope></dependency>
    <dependency><groupId>ch.qos.logback</groupId><artifactId>logback-classic</artifactId><scope>test</scope></dependency>
    <dependency><groupId>com.code-intelligence</groupId><artifactId>jazzer-junit</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.jetbrains.lincheck</groupId><artifactId>lincheck</artifactId><scope>test</scope></dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <artifactId>maven-surefire-plugin</artifactId>
        <executions>
          <execution>
            <!-- The default execution uses BoringSSL. -->
            <id>jdk-tls</id>
            <goals><goal>test</goal></goals>
            <configuration>
              <includes><include>**/*Tls*Test.java</include><include>**/HostNamesTest.java</include></includes>
              <systemPropertyVariables><io.netty.handler.ssl.noOpenSsl>true</io.netty.handler.ssl.noOpenSsl></systemPropertyVariables>
              <reportNameSuffix>jdk</reportNameSuffix>
              <skip>${flotilla.jdkTls.skip}</skip>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
