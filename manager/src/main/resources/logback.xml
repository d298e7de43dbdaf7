<configuration>
  <statusListener class="ch.qos.logback.core.status.NopStatusListener" />
  <!-- Propagates levels to java.util.logging, so that disabled messages are dropped at the source. -->
  <contextListener class="ch.qos.logback.classic.jul.LevelChangePropagator" />
  <conversionRule conversionWord="term" class="dev.mure.manager.lifecycle.start.RaftTermConverter" />
  <appender name="stderr" class="ch.qos.logback.core.ConsoleAppender">
    <target>System.err</target>
    <encoder>
      <pattern>%d{yyyy-MM-dd'T'HH:mm:ss.SSSXXX} %-5level ${mure.node:-manager} term=%term%replace( request=%X{request}){' request=$', ''} %logger{0} - %msg%n%ex</pattern>
    </encoder>
  </appender>
  <!-- Ratis logs every step of an election. dev.mure.manager.replication.raft logs the relevant events. -->
  <logger name="org.apache.ratis" level="ERROR" />
  <!-- Logs a stack trace for a failed start, which Mure reports in one line. -->
  <logger name="org.apache.ratis.util.LifeCycle" level="OFF" />
  <!-- At WARN, gRPC logs a stack trace for every call whose client has disconnected. -->
  <logger name="io.grpc" level="ERROR" />
  <logger name="io.netty" level="WARN" />
  <logger name="org.eclipse.jetty" level="WARN" />
  <root level="${MURE_LOG_LEVEL:-INFO}">
    <appender-ref ref="stderr" />
  </root>
</configuration>
