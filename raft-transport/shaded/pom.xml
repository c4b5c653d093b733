<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.flotilla</groupId><artifactId>flotilla-parent</artifactId><version>0.14.0</version><relativePath>../../pom.xml</relativePath>
  </parent>
  <artifactId>flotilla-raft-transport-shaded</artifactId>
  <name>Flotilla: transport with its own Netty</name>
  <description>The transport with Netty relocated, for programs that bring another version of Netty</description>
  <properties>
    <flotilla.module>io.flotilla.transport</flotilla.module>
    <!-- The classes are those of the transport; its sources are here for the jars with sources and Javadoc. -->
    <maven.main.skip>true</maven.main.skip>
    <!-- The shaded jar replaces this module's jar. Without a new jar, the next build would shade its own output. -->
    <maven.jar.forceCreation>true</maven.jar.forceCreation>
  </properties>

  <dependencies>
    <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-raft-transport</artifactId></dependency>
    <!-- The installed POM lacks the transport, and so would lack this dependency of it. -->
    <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-raft-core</artifactId></dependency>
    <!-- For Javadoc only. -->
    <dependency><groupId>io.netty</groupId><artifactId>netty-tcnative-classes</artifactId><scope>provided</scope></dependency>
  </dependencies>

  <build>
    <sourceDirectory>../src/main/java</sourceDirectory>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-shade-plugin</artifactId>
        <executions>
          <execution>
            <phase>package</phase>
            <goals><goal>shade</goal></goals>
            <configuration>
              <artifactSet>
                <includes><include>io.flotilla:flotilla-raft-transport</include><include>io.netty:*</include></includes>
              </artifactSet>
              <relocations>
                <relocation><pattern>io.netty</pattern><shadedPattern>io.flotilla.shaded.io.netty</shadedPattern></relocation>
                <!-- Netty looks for its native library under the name that its package has now. -->
                <relocation><pattern>META-INF/native/libnetty</pattern><shadedPattern>META-INF/native/libio_flotilla_shaded_netty</shadedPattern></relocation>
              </relocations>
              <filters>
                <filter>
                  <artifact>*:*</artifact>
                  <excludes><exclude>META-INF/versions/**/module-info.class</exclude><exclude>META-INF/INDEX.LIST</exclude><exclude>META-INF/native-image/**</exclude><exclude>META-INF/maven/**</exclude></excludes>
                </filter>
                <!-- Every jar has these files. Netty's list of versions would also be read by the program's own Netty. -->
                <filter>
                  <artifact>io.netty:*</artifact>
                  <excludes><exclude>META-INF/MANIFEST.MF</exclude><exclude>META-INF/io.netty.versions.properties</exclude></excludes>
                </filter>
                <filter>
                  <artifact>io.flotilla:flotilla-raft-transport</artifact>
                  <excludes><exclude>META-INF/MANIFEST.MF</exclude></excludes>
                </filter>
              </filters>
              <transformers>
                <transformer implementation="org.apache.maven.plugins.shade.resource.ServicesResourceTransformer"/>
                <transformer implementation="org.apache.maven.plugins.shade.resource.ManifestResourceTransformer">
                  <manifestEntries><Automatic-Module-Name>${flotilla.module}</Automatic-Module-Name><Multi-Release>true</Multi-Release></manifestEntries>
                </transformer>
              </transformers>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
