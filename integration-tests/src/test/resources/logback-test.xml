<!-- Tests are quiet unless something is wrong. -->
<configuration>
  <statusListener class="ch.qos.logback.core.status.NopStatusListener" />
  <appender name="STDERR" class="ch.qos.logback.core.ConsoleAppender">
    <!-- Standard output is for what a benchmark measured. -->
    <target>System.err</target>
    <encoder>
      <pattern>%d{HH:mm:ss.SSS} %-5level [%thread] %logger{0} - %msg%n</pattern>
    </encoder>
  </appender>
  <!-- Each node of a simulated fleet would say that it has lost its manager. -->
  <logger name="dev.mure.agent.session.SessionClient" level="ERROR" />
  <root level="WARN">
    <appender-ref ref="STDERR" />
  </root>
</configuration>
