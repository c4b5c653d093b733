<!-- Tests make failures on purpose: only what nobody asked for is worth a line. -->
<configuration>
  <statusListener class="ch.qos.logback.core.status.NopStatusListener"/>
  <appender name="OUT" class="ch.qos.logback.core.ConsoleAppender">
    <encoder><pattern>%-5level [%thread] %logger{24}: %msg%n%nopex</pattern></encoder>
  </appender>
  <logger name="io.netty" level="WARN"/>
  <root level="WARN"><appender-ref ref="OUT"/></root>
</configuration>
