<configuration>
  <appender name="out" class="ch.qos.logback.core.ConsoleAppender">
    <encoder><pattern>%d{HH:mm:ss.SSS} %level %msg%n</pattern></encoder>
  </appender>
  <root level="${LOG:-ERROR}"><appender-ref ref="out"/></root>
</configuration>
