<!-- The log of a node: to standard output, what an operator did or must know. -->
<configuration>
  <statusListener class="ch.qos.logback.core.status.NopStatusListener"/>
  <appender name="OUT" class="ch.qos.logback.core.ConsoleAppender">
    <!-- The library names groups by id. The metadata group has the highest id, and commands call it "metadata". -->
    <encoder><pattern>%d{yyyy-MM-dd HH:mm:ss.SSS} %-5level [%thread] %logger{24}: %replace(%msg){'(?&lt;=group |\[)9223372036854775807', 'metadata'}%n</pattern></encoder>
  </appender>
  <logger name="io.netty" level="WARN"/>
  <root level="${flotilla.log.level:-INFO}"><appender-ref ref="OUT"/></root>
</configuration>
