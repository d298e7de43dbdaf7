<!-- Tests log only warnings and errors. -->
<configuration>
  <statusListener class="ch.qos.logback.core.status.NopStatusListener" />
  <appender name="STDERR" class="ch.qos.logback.core.ConsoleAppender">
    <!-- Standard output is reserved for benchmark results. -->
    <target>System.err</target>
    <encoder>
      <pattern>%d{HH:mm:ss.SSS} %-5level [%thread] %logger{0} - %msg%n</pattern>
    </encoder>
  </appender>
  <!-- Otherwise every node of a simulated fleet would log the loss of its manager. -->
  <logger name="dev.mure.agent.session.SessionClient" level="ERROR" />
  <root level="WARN">
    <appender-ref ref="STDERR" />
  </root>
</configuration>
