<?xml version="1.0" encoding="UTF-8"?>
<assembly xmlns="http://maven.apache.org/ASSEMBLY/2.2.0">
  <id>distribution</id>
  <formats><format>tar.gz</format></formats>
  <files>
    <file><source>../../raft-core/cli/src/dist/bin/flotilla-java</source><outputDirectory>bin</outputDirectory><fileMode>0755</fileMode></file>
  </files>
  <fileSets>
    <fileSet>
      <directory>src/dist</directory><outputDirectory>.</outputDirectory>
      <excludes><exclude>bin/**</exclude><exclude>lib/**</exclude></excludes>
      <fileMode>0644</fileMode><directoryMode>0755</directoryMode>
    </fileSet>
    <fileSet><directory>src/dist/bin</directory><outputDirectory>bin</outputDirectory><fileMode>0755</fileMode><directoryMode>0755</directoryMode></fileSet>
    <fileSet><directory>src/dist/lib</directory><outputDirectory>lib</outputDirectory><filtered>true</filtered><fileMode>0644</fileMode><directoryMode>0755</directoryMode></fileSet>
    <fileSet><directory>docs</directory><outputDirectory>docs</outputDirectory><fileMode>0644</fileMode><directoryMode>0755</directoryMode></fileSet>
    <fileSet><directory>src/main/thrift</directory><outputDirectory>docs</outputDirectory><fileMode>0644</fileMode><directoryMode>0755</directoryMode></fileSet>
  </fileSets>
  <dependencySets>
    <dependencySet><outputDirectory>lib</outputDirectory><scope>runtime</scope><fileMode>0644</fileMode></dependencySet>
  </dependencySets>
</assembly>
