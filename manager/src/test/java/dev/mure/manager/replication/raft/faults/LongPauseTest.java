package dev.mure.manager.replication.raft.faults;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.manager.replication.raft.FatalReason;
import dev.mure.manager.replication.raft.MemberProcess;
import dev.mure.manager.replication.raft.TestCluster;
import dev.mure.manager.replication.raft.disk.RaftSettings;
import dev.mure.manager.replication.raft.disk.RatisProperties;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.util.TimeDuration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/**
 * Guards against a Ratis default: after a pause of more than a minute it closes its server permanently while the
 * process keeps running.
 */
@Timeout(120)
@DisabledOnOs(OS.WINDOWS)
@Tag("raft")
class LongPauseTest {

    @TempDir
    Path dir;

    @Test
    void toleratesAPauseOfADay() {
        RaftSettings settings = TestCluster.settings(dir, 1);
        assertThat(RaftServerConfigKeys.closeThreshold(RatisProperties.of(settings)))
                .isGreaterThanOrEqualTo(TimeDuration.valueOf(1, TimeUnit.DAYS));
    }

    /** The threshold must exceed the pauses of a busy host, which would close the server before the test does. */
    @Test
    @Tag("long")
    void theProcessExitsWhenRatisClosesItsServer() throws Exception {
        try (MemberProcess member = MemberProcess.start("", dir, Duration.ofSeconds(15))) {
            assertThat(member.commit(10)).isTrue();
            pause(member, Duration.ofSeconds(17));
            assertThat(member.exitCode(TestCluster.TIMEOUT)).isEqualTo(FatalReason.Kind.CLOSED.exitCode());
        }
    }

    @Test
    @Tag("long")
    void survivesAPauseOfMoreThanAMinute() throws Exception {
        try (MemberProcess member = MemberProcess.start("", dir, Duration.ZERO)) {
            assertThat(member.commit(10)).isTrue();
            pause(member, Duration.ofSeconds(65));
            assertThat(member.commit(10)).isTrue();
            assertThat(member.isAlive()).isTrue();
        }
    }

    /** Sleeps because the elapsed time is the subject of the test: there is no condition to wait for. */
    private static void pause(MemberProcess member, Duration duration) throws Exception {
        member.signal("STOP");
        Thread.sleep(duration);
        member.signal("CONT");
    }
}
