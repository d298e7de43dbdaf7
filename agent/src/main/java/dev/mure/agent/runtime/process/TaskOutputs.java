package dev.mure.agent.runtime.process;

import dev.mure.node.RestartingLoop;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Polls the output of all tasks in the background, to timestamp and rotate it even if no client reads it. */
final class TaskOutputs implements AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(TaskOutputs.class);

    /** Between polls a task can exceed the size limit, by up to a gigabyte per second if it is fast. */
    private static final Duration POLL_INTERVAL = Duration.ofSeconds(1);

    private final Path tasksDirectory;
    private final ConcurrentHashMap<Path, TaskLog> logs = new ConcurrentHashMap<>();
    /** The tasks whose error has been logged already: on a full disk the error recurs every second. */
    private final Set<Path> failing = ConcurrentHashMap.newKeySet();
    private final Thread poller =
            Thread.ofVirtual().name("process-logs").unstarted(new RestartingLoop(this::run, log::error));

    private TaskOutputs(Path tasksDirectory) {
        this.tasksDirectory = tasksDirectory;
    }

    /** Starts polling all current and future task directories. */
    static TaskOutputs start(Path tasksDirectory) {
        TaskOutputs outputs = new TaskOutputs(tasksDirectory);
        outputs.poller.start();
        return outputs;
    }

    TaskLog of(TaskDirectory directory) {
        return logs.computeIfAbsent(directory.path(), _ -> open(directory));
    }

    /** Releases the state of a removed task. */
    void remove(TaskDirectory directory) {
        logs.remove(directory.path());
        failing.remove(directory.path());
    }

    @Override
    public void close() {
        poller.interrupt();
    }

    private static TaskLog open(TaskDirectory directory) {
        try {
            return TaskLog.open(directory.output());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void run() {
        try {
            while (true) {
                Thread.sleep(POLL_INTERVAL);
                pollAll();
            }
        } catch (InterruptedException e) {
            log.debug("Closed");
        }
    }

    private void pollAll() {
        try (var entries = Files.newDirectoryStream(tasksDirectory, TaskDirectory::isTaskDirectory)) {
            for (Path entry : entries) {
                poll(entry);
            }
        } catch (IOException | DirectoryIteratorException e) {
            log.warn("Cannot maintain the output files of tasks: {}", e.getMessage());
        }
    }

    private void poll(Path directory) {
        try {
            TaskLog output = of(new TaskDirectory(directory));
            output.poll();
            output.rotate();
            failing.remove(directory);
        } catch (IOException | UncheckedIOException e) {
            if (Files.exists(directory) && failing.add(directory)) {
                log.warn("Cannot maintain the output files of a task: {}", e.getMessage());
            }
        }
    }
}
