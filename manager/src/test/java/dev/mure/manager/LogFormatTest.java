package dev.mure.manager;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.encoder.PatternLayoutEncoder;
import ch.qos.logback.classic.joran.JoranConfigurator;
import ch.qos.logback.classic.spi.LoggingEvent;
import ch.qos.logback.classic.util.LogbackMDCAdapter;
import ch.qos.logback.core.ConsoleAppender;
import dev.mure.manager.lifecycle.start.RaftTermConverter;
import java.net.URL;
import java.nio.charset.StandardCharsets;
import java.util.Objects;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

/** Tests the format of a manager's log lines, as configured in logback.xml. */
@Isolated("the node name and the term are global, and every manager that starts sets them")
class LogFormatTest {

    private final LoggerContext context = new LoggerContext();
    private final LogbackMDCAdapter mdc = new LogbackMDCAdapter();

    @AfterEach
    void reset() {
        System.clearProperty("mure.node");
        RaftTermConverter.setTermSupplier(() -> 0);
    }

    @Test
    void includesTheNodeTermAndRequest() throws Exception {
        System.setProperty("mure.node", "m1");
        RaftTermConverter.setTermSupplier(() -> 7);
        PatternLayoutEncoder encoder = encoder();
        assertThat(formatLine(encoder)).matches("\\S+ INFO  m1 term=7 LeaderTerms - Opened leader term 7\\R");
        mdc.put("request", "4711");
        assertThat(formatLine(encoder))
                .matches("\\S+ INFO  m1 term=7 request=4711 LeaderTerms - Opened leader term 7\\R");
        RaftTermConverter.setTermSupplier(() -> 8);
        assertThat(formatLine(encoder)).contains(" m1 term=8 ");
    }

    private PatternLayoutEncoder encoder() throws Exception {
        context.setMDCAdapter(mdc);
        JoranConfigurator configurator = new JoranConfigurator();
        configurator.setContext(context);
        URL file = Objects.requireNonNull(RaftTermConverter.class.getResource("/logback.xml"));
        configurator.doConfigure(file);
        ConsoleAppender<?> stderr =
                (ConsoleAppender<?>) Objects
                        .requireNonNull(context.getLogger(Logger.ROOT_LOGGER_NAME).getAppender("stderr"));
        return (PatternLayoutEncoder) stderr.getEncoder();
    }

    private String formatLine(PatternLayoutEncoder encoder) {
        Logger logger = context.getLogger("dev.mure.manager.replication.raft.LeaderTerms");
        LoggingEvent event = new LoggingEvent(Logger.class.getName(), logger, Level.INFO, "Opened leader term {}", null,
                new Object[]{7});
        return new String(encoder.encode(event), StandardCharsets.UTF_8);
    }
}
