package dev.mure.agent.network;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests the life of the monitors with {@code sleep} in their place. {@code NodeNetworksTest} runs the real ones. */
@Timeout(60)
class KernelWatcherTest implements CommandRunner {

    private final List<Process> monitors = new CopyOnWriteArrayList<>();

    @Override
    public String run(String input, List<String> command) {
        throw new AssertionError(command);
    }

    @Override
    public boolean isInstalled(String program) {
        return true;
    }

    @Override
    public Process startMonitor(List<String> command) throws IOException {
        Process monitor = HostCommandRunner.onHost().startMonitor(List.of("sleep", "600"));
        monitors.add(monitor);
        return monitor;
    }

    @Test
    void aMonitorThatEndsIsNoticedAndTheOthersEndWithTheirInput() throws InterruptedException {
        Semaphore changes = new Semaphore(0);
        try (KernelWatcher watcher = new KernelWatcher(this, changes::release)) {
            watcher.start();
            await().until(watcher::isWatching);

            monitors.getFirst().toHandle().destroyForcibly();

            changes.acquire();
            assertThat(watcher.isWatching()).isFalse();
        }
        for (Process monitor : monitors) {
            monitor.waitFor();
        }
    }
}
