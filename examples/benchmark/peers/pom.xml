<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.flotilla</groupId><artifactId>flotilla-examples</artifactId><version>0.14.0</version><relativePath>../../pom.xml</relativePath>
  </parent>
  <artifactId>flotilla-example-benchmark-peers</artifactId>
  <name>Flotilla example: other systems for the benchmark</name>
  <description>Runs SOFAJRaft, RheaKV, Ratis and Aeron Cluster under the benchmark's load</description>
  <properties>
    <flotilla.module>io.flotilla.example.benchmark.peers</flotilla.module>
    <!-- The version that SOFAJRaft needs. Flotilla itself does not run here. -->
    <netty.version>4.1.118.Final</netty.version>
    <!-- Its 1.4.1 does not resolve. -->
    <rheakv.version>1.3.15.bugfix</rheakv.version>
    <ratis.version>3.3.1</ratis.version>
  </properties>

  <dependencies>
    <!-- The load, its options and its result line. -->
    <dependency>
      <groupId>io.flotilla</groupId><artifactId>flotilla-example-benchmark</artifactId><version>${project.version}</version>
      <exclusions>
        <exclusion><groupId>io.netty</groupId><artifactId>*</artifactId></exclusion>
        <exclusion><groupId>org.rocksdb</groupId><artifactId>*</artifactId></exclusion>
      </exclusions>
    </dependency>
    <dependency><groupId>com.alipay.sofa</groupId><artifactId>jraft-core</artifactId><version>1.4.1</version></dependency>
    <dependency><groupId>com.alipay.sofa</groupId><artifactId>jraft-rheakv-core</artifactId><version>${rheakv.version}</version></dependency>
    <dependency><groupId>org.apache.ratis</groupId><artifactId>ratis-server</artifactId><version>${ratis.version}</version></dependency>
    <dependency><groupId>org.apache.ratis</groupId><artifactId>ratis-netty</artifactId><version>${ratis.version}</version></dependency>
    <dependency><groupId>org.apache.ratis</groupId><artifactId>ratis-grpc</artifactId><version>${ratis.version}</version></dependency>
    <!-- Its 3.3.1 does not resolve. -->
    <dependency><groupId>org.apache.ratis</groupId><artifactId>ratis-metrics-default</artifactId><version>3.3.0</version></dependency>
    <dependency><groupId>io.aeron</groupId><artifactId>aeron-cluster</artifactId><version>1.51.0</version></dependency>
  </dependencies>

  <build>
    <plugins>
      <!-- Copies the dependencies for the script's class path. -->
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
          <execution>
            <!-- RheaKV runs only on the SOFAJRaft of its own release. -->
            <id>rheakv</id>
            <phase>package</phase>
            <goals><goal>copy</goal></goals>
            <configuration>
              <artifactItems>
                <artifactItem><groupId>com.alipay.sofa</groupId><artifactId>jraft-core</artifactId><version>${rheakv.version}</version></artifactItem>
                <artifactItem><groupId>commons-lang</groupId><artifactId>commons-lang</artifactId><version>2.6</version></artifactItem>
              </artifactItems>
              <outputDirectory>${project.build.directory}/lib/rheakv</outputDirectory>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
