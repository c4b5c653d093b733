<?xml version="1.0" encoding="UTF-8"?>
<!-- The POM of a project outside this repository; see raft-core/docs/start/tutorial.md. -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>com.example</groupId>
  <artifactId>orders</artifactId>
  <version>1.0</version>

  <properties>
    <flotilla.version>0.14.0</flotilla.version>
    <maven.compiler.release>25</maven.compiler.release>
    <project.build.sourceEncoding>UTF-8</project.build.sourceEncoding>
  </properties>

  <dependencies>
    <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-server</artifactId><version>${flotilla.version}</version></dependency>
    <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-shards</artifactId><version>${flotilla.version}</version></dependency>
    <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-json</artifactId><version>${flotilla.version}</version></dependency>
    <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-rocksdb</artifactId><version>${flotilla.version}</version></dependency>
    <!-- Any SLF4J 2 backend works. This one logs to standard error. -->
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-simple</artifactId><version>2.0.20</version><scope>runtime</scope></dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin><artifactId>maven-compiler-plugin</artifactId><version>3.16.0</version></plugin>
      <plugin><artifactId>maven-dependency-plugin</artifactId><version>3.11.0</version></plugin>
    </plugins>
  </build>
</project>
