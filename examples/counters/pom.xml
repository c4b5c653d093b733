<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent><groupId>io.flotilla</groupId><artifactId>flotilla-examples</artifactId><version>0.14.0</version></parent>
  <artifactId>flotilla-example-counters</artifactId>
  <name>Flotilla example: counters in bytes</name>

  <dependencies>
    <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-rocksdb</artifactId><version>${project.version}</version></dependency>
    <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-server</artifactId></dependency>
    <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-shards</artifactId></dependency>
  </dependencies>
</project>
