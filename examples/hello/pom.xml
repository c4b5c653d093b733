<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent><groupId>io.flotilla</groupId><artifactId>flotilla-examples</artifactId><version>0.14.0</version></parent>
  <artifactId>flotilla-example-hello</artifactId>
  <name>Flotilla example: hello</name>

  <dependencies>
    <!-- The tutorial's state on disk. -->
    <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-rocksdb</artifactId><version>${project.version}</version></dependency>
    <!-- The simulator, for the last step of the tutorial on embedding. -->
    <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-raft-core</artifactId><type>test-jar</type><scope>test</scope></dependency>
    <!-- Free ports and child JVMs for tests. -->
    <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-example-infrastructure</artifactId><version>${project.version}</version><scope>test</scope></dependency>
  </dependencies>

  <build>
    <plugins>
      <!-- Copies the jars for the class path of hello.sh. -->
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
