package dev.mure.agent.runtime.process;

import dev.mure.agent.runtime.ContainerRef;
import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.runtime.ContainerState;
import dev.mure.agent.runtime.UsageSample;
import dev.mure.agent.runtime.UsageSample.Reading;
import dev.mure.agent.runtime.process.ProcFiles.ProcessStat;
import dev.mure.node.Deadline;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Measures the resource usage of plain processes. They have no cgroup, so a task consists of the processes in its
 * command's session and their descendants.
 */
final class ProcessUsage {

    private ProcessUsage() {}

    /** Scans all processes of the host once. */
    static UsageSample read(ProcessRuntime runtime, List<ContainerRef> containers, Duration timeout) {
        Deadline deadline = Deadline.after(timeout);
        Map<ContainerRef, Reading> readings = new HashMap<>();
        try {
            List<ProcessStat> processes = ProcFiles.liveProcesses();
            Duration sampledAt = Duration.ofNanos(System.nanoTime());
            Map<Long, List<ProcessStat>> bySession =
                    processes.stream().collect(Collectors.groupingBy(ProcessStat::session));
            Map<Long, List<ProcessStat>> byParent =
                    processes.stream().collect(Collectors.groupingBy(ProcessStat::parent));
            for (ContainerRef container : containers) {
                if (deadline.isExpired()) {
                    return new UsageSample(readings, "its processes could not be read in time");
                }
                if (runtime.state(container) instanceof ContainerState.Running(long pid) && pid > 0
                        && bySession.containsKey(pid)) {
                    Set<ProcessStat> taskProcesses = withDescendants(bySession.get(pid), byParent);
                    readings.put(container,
                            new Reading(
                                    taskProcesses.stream().mapToLong(stat -> ProcFiles.memoryBytes(stat.pid())).sum(),
                                    taskProcesses.stream().map(ProcessStat::cpuTime).reduce(Duration.ZERO,
                                            Duration::plus),
                                    sampledAt));
                }
            }
            return new UsageSample(readings, "");
        } catch (ContainerRuntimeException | UncheckedIOException e) {
            return new UsageSample(readings, "its processes can't be read: " + e.getMessage());
        }
    }

    /** Adds descendants, because some programs, such as PostgreSQL, give each child its own session. */
    private static Set<ProcessStat> withDescendants(List<ProcessStat> session, Map<Long, List<ProcessStat>> byParent) {
        Set<ProcessStat> taskProcesses = new HashSet<>();
        Deque<ProcessStat> pending = new ArrayDeque<>(session);
        while (!pending.isEmpty()) {
            ProcessStat process = pending.pop();
            if (taskProcesses.add(process)) {
                pending.addAll(byParent.getOrDefault(process.pid(), List.of()));
            }
        }
        return taskProcesses;
    }
}
