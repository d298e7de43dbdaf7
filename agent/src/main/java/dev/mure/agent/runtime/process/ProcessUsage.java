package dev.mure.agent.runtime.process;

import dev.mure.agent.runtime.ContainerRef;
import dev.mure.agent.runtime.ContainerState;
import dev.mure.agent.runtime.UsageSample;
import dev.mure.agent.runtime.UsageSample.Reading;
import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.runtime.process.ProcFiles.Counted;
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
    static UsageSample read(ProcessRuntime runtime, List<ContainerRef> containers, Duration limit) {
        Deadline end = Deadline.in(limit);
        Map<ContainerRef, Reading> found = new HashMap<>();
        try {
            List<Counted> all = ProcFiles.counted();
            Duration at = Duration.ofNanos(System.nanoTime());
            Map<Long, List<Counted>> bySession = all.stream().collect(Collectors.groupingBy(Counted::session));
            Map<Long, List<Counted>> byParent = all.stream().collect(Collectors.groupingBy(Counted::parent));
            for (ContainerRef container : containers) {
                if (end.isOver()) {
                    return new UsageSample(found, "its processes could not be read in time");
                }
                if (runtime.state(container) instanceof ContainerState.Running(long pid) && pid > 0
                        && bySession.containsKey(pid)) {
                    Set<Counted> own = withOffspring(bySession.get(pid), byParent);
                    found.put(container,
                            new Reading(own.stream().mapToLong(each -> ProcFiles.memoryBytes(each.pid())).sum(),
                                    own.stream().map(Counted::cpuTime).reduce(Duration.ZERO, Duration::plus), at));
                }
            }
            return new UsageSample(found, "");
        } catch (ContainerRuntimeException | UncheckedIOException e) {
            return new UsageSample(found, "its processes can't be read: " + e.getMessage());
        }
    }

    /** Adds descendants, because some programs, such as PostgreSQL, give each child its own session. */
    private static Set<Counted> withOffspring(List<Counted> session, Map<Long, List<Counted>> byParent) {
        Set<Counted> own = new HashSet<>();
        Deque<Counted> next = new ArrayDeque<>(session);
        while (!next.isEmpty()) {
            Counted process = next.pop();
            if (own.add(process)) {
                next.addAll(byParent.getOrDefault(process.pid(), List.of()));
            }
        }
        return own;
    }
}
