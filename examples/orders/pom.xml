<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent><groupId>io.flotilla</groupId><artifactId>flotilla-examples</artifactId><version>0.14.0</version></parent>
  <artifactId>flotilla-example-orders</artifactId>
  <name>Flotilla example: orders</name>

  <properties>
    <!-- The version of Spring Boot 4, whose tests do not run on JUnit 5. -->
    <junit.version>6.1.3</junit.version>
  </properties>

  <dependencies>
    <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-spring-boot-starter</artifactId><version>${project.version}</version></dependency>
    <!-- Spring Boot's web server, and the endpoints for health and meters. -->
    <dependency><groupId>org.springframework.boot</groupId><artifactId>spring-boot-starter-webmvc</artifactId><version>${spring-boot.version}</version></dependency>
    <dependency><groupId>org.springframework.boot</groupId><artifactId>spring-boot-starter-actuator</artifactId><version>${spring-boot.version}</version></dependency>
    <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-shards-testkit</artifactId><version>${project.version}</version><scope>test</scope></dependency>
    <dependency><groupId>org.springframework.boot</groupId><artifactId>spring-boot-test</artifactId><version>${spring-boot.version}</version><scope>test</scope></dependency>
    <!-- Only the demo and the tutorial's test use these two, for the tool and for server processes. -->
    <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-cli</artifactId></dependency>
    <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-example-infrastructure</artifactId><version>${project.version}</version></dependency>
  </dependencies>

  <build>
    <plugins>
      <!-- Copies the jars for the class path of orders.sh. -->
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
