package dev.mure.agent.task.probe;

import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.runtime.FailedCheck;
import dev.mure.agent.runtime.OutputSanitizer;
import dev.mure.node.RestartingLoop;
import dev.mure.v1.LastCheck;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Selects the results of a starting task's health check that are worth a commit each, so that its user sees why it
 * waits. It decides nothing about the task's health. Calls must not overlap.
 */
public final class CheckObserver {

    private static final Logger log = LoggerFactory.getLogger(CheckObserver.class);

    private static final int MAX_RESULTS = 5;
    /** Leaves room for the other fields and their tags within 200 bytes. */
    private static final int MAX_TEXT_BYTES = 190;
    private static final int POLLS_PER_DELAY = 4;

    /** Returns the last check if it failed. */
    @FunctionalInterface
    public interface Source {
        Optional<FailedCheck> lastFailure() throws ContainerRuntimeException, InterruptedException;
    }

    private final Duration delay;
    private final Runnable onChange;
    private Optional<Thread> thread = Optional.empty();
    private volatile LastCheck result = LastCheck.getDefaultInstance();

    /**
     * @param delay the time for which a task may start without a result, because most fail a check or two
     * @param onChange called when the result has changed; must not block
     */
    public CheckObserver(Duration delay, Runnable onChange) {
        this.delay = delay;
        this.onChange = onChange;
    }

    /**
     * Starts observing, unless it has started. Does not block.
     *
     * @param reported the result that the managers have, which may be from an earlier agent
     */
    public void start(String taskId, Source source, LastCheck reported) {
        if (thread.isEmpty()) {
            result = reported;
            thread = Optional.of(Thread.ofVirtual().name("task-" + taskId + "-check")
                    .start(new RestartingLoop(() -> run(taskId, source), log::error)));
        }
    }

    /** Stops observing. Does not block. */
    public void stop() {
        thread.ifPresent(Thread::interrupt);
    }

    /** Returns the result to report; the default instance if there is none. */
    public LastCheck result() {
        return result;
    }

    private void run(String taskId, Source source) {
        try {
            Thread.sleep(delay);
            while (result.getNumber() < MAX_RESULTS) {
                try {
                    source.lastFailure().flatMap(failure -> next(result, failure)).ifPresent(this::publish);
                } catch (ContainerRuntimeException e) {
                    log.debug("Task {}: its last health check is unknown", taskId, e);
                }
                Thread.sleep(delay.dividedBy(POLLS_PER_DELAY));
            }
        } catch (InterruptedException e) {
            log.debug("Task {}: its health checks are no longer observed", taskId);
        }
    }

    private void publish(LastCheck latest) {
        result = latest;
        onChange.run();
    }

    /** Returns the result that replaces the reported one; empty if the failure adds nothing to it. */
    static Optional<LastCheck> next(LastCheck reported, FailedCheck failure) {
        String outcome = fit(OutputSanitizer.oneLine(failure.outcome()), MAX_TEXT_BYTES);
        // Programs print their error last, for example after a progress meter.
        List<String> lines = OutputSanitizer.lastLines(failure.output().lines().toList());
        String output = lines.isEmpty() ? "" : fit(lines.getLast().strip(), MAX_TEXT_BYTES - bytes(outcome));
        boolean addsOutput = reported.getOutput().isEmpty() && !output.isEmpty();
        if (reported.getNumber() >= MAX_RESULTS || (outcome.equals(reported.getOutcome()) && !addsOutput)) {
            return Optional.empty();
        }
        return Optional.of(
                LastCheck.newBuilder().setOutcome(outcome).setOutput(output).setNumber(reported.getNumber() + 1)
                        .build());
    }

    private static String fit(String text, int maxBytes) {
        String fitted = text;
        for (int chars = text.length() - 1; bytes(fitted) > maxBytes; chars--) {
            fitted = chars > 1 ? OutputSanitizer.truncate(text, chars) : "";
        }
        return fitted;
    }

    private static int bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8).length;
    }
}
