package dev.mure.agent.network;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Reports the changes of the kernel's state that may have broken the networks, at most twice a second. */
final class KernelWatcher implements AutoCloseable {
    private static final Logger log = LoggerFactory.getLogger(KernelWatcher.class);

    /** A monitor of all of nftables would print the elements of sets, for which version 1.0.6 reads invalid memory. */
    private static final List<List<String>> MONITORS = List.of(List.of("nft", "monitor", "chains"),
            List.of("nft", "monitor", "destroy", "rules"),
            List.of("ip", "-o", "monitor", "link", "address", "route", "rule", "netconf"));
    /** For the remaining lines of a transaction. */
    private static final Duration SETTLE_DELAY = Duration.ofMillis(100);
    private static final Duration PAUSE = Duration.ofMillis(400);
    private static final Duration RESTART_DELAY = Duration.ofMinutes(1);

    private final CommandRunner commands;
    private final Runnable onChange;
    private final KernelEvents events = new KernelEvents();
    private final Semaphore signal = new Semaphore(0);
    private final AtomicInteger running = new AtomicInteger();
    private final List<Thread> threads = new ArrayList<>();

    /** @param onChange also called when a monitor ends; must not block */
    KernelWatcher(CommandRunner commands, Runnable onChange) {
        this.commands = commands;
        this.onChange = onChange;
    }

    void start() {
        threads.add(Thread.ofVirtual().name("kernel-events").start(this::report));
        for (List<String> command : MONITORS) {
            threads.add(Thread.ofVirtual().name("kernel-monitor").start(() -> keepRunning(command)));
        }
    }

    /** True while no change is missed. */
    boolean isWatching() {
        return running.get() == MONITORS.size();
    }

    private void keepRunning(List<String> command) {
        try {
            while (true) {
                try {
                    run(commands.startMonitor(command));
                } catch (IOException e) {
                    log.debug("Cannot run {}", command, e);
                }
                Thread.sleep(RESTART_DELAY);
            }
        } catch (InterruptedException e) {
            log.debug("Stopped {}", command);
        }
    }

    private void run(Process monitor) throws IOException, InterruptedException {
        // Reading from a process cannot be interrupted, and would occupy a carrier thread.
        Thread.ofPlatform().daemon().name("kernel-monitor-output").start(() -> read(monitor));
        running.incrementAndGet();
        try (OutputStream _ = monitor.getOutputStream()) {
            log.debug("A monitor has ended with status {}; polling instead", monitor.waitFor());
        } finally {
            running.decrementAndGet();
        }
        onChange.run();
    }

    private void read(Process monitor) {
        try (BufferedReader output = monitor.inputReader(StandardCharsets.UTF_8)) {
            for (String line = output.readLine(); line != null; line = output.readLine()) {
                synchronized (events) {
                    if (events.add(line)) {
                        signal.release();
                    }
                }
            }
        } catch (IOException e) {
            log.debug("Cannot read from a monitor", e);
        }
    }

    private void report() {
        try {
            while (true) {
                signal.acquire();
                Thread.sleep(SETTLE_DELAY);
                if (takeEvents()) {
                    onChange.run();
                    Thread.sleep(PAUSE);
                }
            }
        } catch (InterruptedException e) {
            log.debug("Stopped watching the kernel");
        }
    }

    private boolean takeEvents() {
        synchronized (events) {
            signal.drainPermits();
            return events.take();
        }
    }

    @Override
    public void close() {
        threads.forEach(Thread::interrupt);
    }
}
