<configuration>
  <statusListener class="ch.qos.logback.core.status.NopStatusListener" />
  <!-- What is not wanted of the JDK's loggers need not come here first. -->
  <contextListener class="ch.qos.logback.classic.jul.LevelChangePropagator" />
  <conversionRule conversionWord="term" class="dev.mure.manager.lifecycle.start.RaftTermConverter" />
  <appender name="stderr" class="ch.qos.logback.core.ConsoleAppender">
    <target>System.err</target>
    <encoder>
      <pattern>%d{yyyy-MM-dd'T'HH:mm:ss.SSSXXX} %-5level ${mure.node:-manager} term=%term%replace( request=%X{request}){' request=$', ''} %logger{0} - %msg%n%ex</pattern>
    </encoder>
  </appender>
  <!-- Ratis tells every step of an election; what matters of it is logged by dev.mure.manager.replication.raft. -->
  <logger name="org.apache.ratis" level="ERROR" />
  <!-- A start that failed, with a stack trace; we say why in one line. -->
  <logger name="org.apache.ratis.util.LifeCycle" level="OFF" />
  <!-- At WARN a stack trace for each call of a client that is gone. -->
  <logger name="io.grpc" level="ERROR" />
  <logger name="io.netty" level="WARN" />
  <logger name="org.eclipse.jetty" level="WARN" />
  <root level="${MURE_LOG_LEVEL:-INFO}">
    <appender-ref ref="stderr" />
  </root>
</configuration>
