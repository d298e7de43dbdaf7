<!-- Tests log only warnings and errors. -->
<configuration>
  <statusListener class="ch.qos.logback.core.status.NopStatusListener" />
  <appender name="STDOUT" class="ch.qos.logback.core.ConsoleAppender">
    <encoder>
      <pattern>%d{HH:mm:ss.SSS} %-5level [%thread] %logger{0} - %msg%n</pattern>
    </encoder>
  </appender>
  <!-- The Raft tests add, remove and fail members on purpose. -->
  <logger name="org.apache.ratis" level="OFF" />
  <logger name="dev.mure.manager.replication.raft" level="OFF" />
  <root level="WARN">
    <appender-ref ref="STDOUT" />
  </root>
</configuration>
