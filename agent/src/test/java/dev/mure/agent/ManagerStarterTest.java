package dev.mure.agent;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.agent.network.CommandRunner;
import dev.mure.node.DataDirectory;
import dev.mure.node.ManagerUnit;
import dev.mure.node.StandbyFile;
import dev.mure.v1.CertificateRole;
import dev.mure.v1.DesiredNodeState;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Timeout(60)
class ManagerStarterTest {

    private static final String START = "systemctl start --no-block mure-manager.service";
    private static final List<String> MANAGERS = List.of("10.0.0.7:7370", "10.0.0.8:7370");

    @TempDir
    Path directory;

    private final BlockingQueue<String> commands = new LinkedBlockingQueue<>();

    /** Records commands and fails them, which must not stop the starter. */
    private final class FailingRunner implements CommandRunner {

        @Override
        public String run(String input, List<String> command) throws IOException {
            commands.add(String.join(" ", command));
            throw new IOException("start request repeated too quickly");
        }

        @Override
        public boolean isInstalled(String program) {
            return true;
        }
    }

    private ManagerStarter starter(CertificateRole role, boolean leaving) throws IOException {
        ManagerStarter starter = new ManagerStarter(new ManagerUnit("mure-manager.service"),
                DataDirectory.open(directory), () -> MANAGERS, new FailingRunner());
        starter.onDesiredState(DesiredNodeState.newBuilder().setRole(role).setLeaving(leaving).build());
        return starter;
    }

    @ParameterizedTest
    @CsvSource({"CERTIFICATE_ROLE_WORKER,false,false", "CERTIFICATE_ROLE_WORKER,false,true",
        "CERTIFICATE_ROLE_MANAGER,true,false", "CERTIFICATE_ROLE_MANAGER,false,true"})
    void startsNothingOnAWorkerALeavingNodeOrAJoinedManager(CertificateRole role, boolean leaving, boolean joined)
            throws Exception {
        if (joined) {
            Files.createFile(directory.resolve(DataDirectory.MANAGER_IDENTITY));
        }

        assertThat(starter(role, leaving).poll()).isFalse();

        assertThat(commands).isEmpty();
        assertThat(directory.resolve("standby")).doesNotExist();
    }

    @Test
    void givesThePromotedManagerTheCurrentAddresses() throws Exception {
        new StandbyFile(directory).write(new StandbyFile.Contents(List.of("10.0.0.1:7370"), false));

        assertThat(starter(CertificateRole.CERTIFICATE_ROLE_MANAGER, false).poll()).isTrue();

        assertThat(commands).containsExactly(START);
        assertThat(new StandbyFile(directory).read()).isEqualTo(new StandbyFile.Contents(MANAGERS, true));
    }

    @Test
    void startsTheManagerAgainAfterAFailedJoin() throws Exception {
        ManagerStarter starter = starter(CertificateRole.CERTIFICATE_ROLE_MANAGER, false);
        assertThat(starter.poll()).isTrue();

        Path identity = Files.createFile(directory.resolve(DataDirectory.MANAGER_IDENTITY));
        assertThat(starter.poll()).as("keeps polling during the join").isTrue();
        assertThat(commands).containsExactly(START);

        Files.delete(identity);
        assertThat(starter.poll()).isTrue();
        assertThat(commands).containsExactly(START, START);
    }

    @Test
    void retriesWhileTheManagerHasNotJoined() throws Exception {
        Thread thread = Thread.ofVirtual().start(starter(CertificateRole.CERTIFICATE_ROLE_MANAGER, false)::run);
        try {
            assertThat(List.of(commands.take(), commands.take())).containsExactly(START, START);
        } finally {
            thread.interrupt();
            thread.join();
        }
    }
}
