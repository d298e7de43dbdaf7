package dev.mure.manager.replication.raft.faults;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.manager.replication.raft.FatalReason;
import dev.mure.manager.replication.raft.MemberProcess;
import dev.mure.manager.replication.raft.TestCluster;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/**
 * Guards against a Ratis pitfall: after a failed log write it accepts no more entries but still reports that it is
 * healthy.
 */
@Timeout(120)
@DisabledOnOs(OS.WINDOWS)
@Tag("long")
@Tag("raft")
class FailedLogWriteTest {

    @TempDir
    Path dir;

    @Test
    void theProcessExitsWhenTheLogCannotBeWritten() throws Exception {
        // A file size limit fails the write like a full disk, and needs no root privileges.
        try (MemberProcess member = MemberProcess.start("ulimit -f 6144;", dir, Duration.ZERO)) {
            for (int written = 0; member.commit(200_000); written++) {
                assertThat(written).as("the limit should have been reached").isLessThan(100);
            }
            assertThat(member.exitCode(TestCluster.TIMEOUT)).isEqualTo(FatalReason.Kind.LOG_FAILED.exitCode());
        }
    }
}
