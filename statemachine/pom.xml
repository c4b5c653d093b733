<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent><groupId>io.flotilla</groupId><artifactId>flotilla-parent</artifactId><version>0.14.0</version></parent>
  <artifactId>flotilla-statemachine</artifactId>
  <name>Flotilla: state machines</name>

  <properties><flotilla.module>io.flotilla.statemachine</flotilla.module></properties>

  <dependencies>
    <dependency><groupId>org.agrona</groupId><artifactId>agrona</artifactId></dependency>
  </dependencies>
  <build>
    <testResources>
      <testResource><directory>src/test/resources</directory></testResource>
      <testResource><directory>testkit/src/main/resources</directory></testResource>
    </testResources>
    <plugins>
      <plugin>
        <!-- The tests compile the test kit's sources, because a dependency on it would form a cycle. -->
        <groupId>org.codehaus.mojo</groupId><artifactId>build-helper-maven-plugin</artifactId>
        <executions>
          <execution>
            <goals><goal>add-test-source</goal></goals>
            <configuration><sources><source>testkit/src/main/java</source></sources></configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-enforcer-plugin</artifactId>
        <executions>
          <execution>
            <id>leaf</id>
            <goals><goal>enforce</goal></goals>
            <configuration>
              <rules>
                <bannedDependencies>
                  <message>This module must not depend on Netty, LMDB or Thrift.</message>
                  <excludes>
                    <exclude>io.netty:*</exclude>
                    <exclude>org.lmdbjava:*</exclude>
                    <exclude>org.apache.thrift:*</exclude>
                  </excludes>
                </bannedDependencies>
              </rules>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-jar-plugin</artifactId>
        <executions>
          <execution>
            <id>test-jar</id>
            <goals><goal>test-jar</goal></goals>
            <!-- Only what users extend: neither this module's own tests nor their settings. -->
            <configuration>
              <includes><include>io/flotilla/statemachine/testkit/**</include><include>META-INF/services/*</include></includes>
              <excludes><exclude>**/*Test.class</exclude><exclude>**/*Test$*.class</exclude></excludes>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
  <profiles>
    <profile>
      <!-- The chaos example fills a SmallDisk, which is part of the test kit. -->
      <id>launch-chaos</id>
      <activation><property><name>flotilla.launch</name><value>verification/chaos</value></property></activation>
      <build>
        <plugins>
          <plugin>
            <artifactId>maven-compiler-plugin</artifactId>
            <executions>
              <execution>
                <id>small-disk</id>
                <phase>test-compile</phase>
                <goals><goal>testCompile</goal></goals>
                <configuration><testIncludes><include>**/SmallDisk.java</include></testIncludes></configuration>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
  </profiles>
</project>
