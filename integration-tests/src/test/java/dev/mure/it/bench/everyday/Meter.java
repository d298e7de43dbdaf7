package dev.mure.it.bench.everyday;

import dev.mure.it.cluster.CpuTime;
import dev.mure.it.cluster.ProcessMemory;
import dev.mure.lab.CliResult;
import dev.mure.lab.MureCli;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.TreeMap;

/** Measures shell commands together with the daemons that work for them. Requires GNU time. */
final class Meter {

    private static final Duration TIMEOUT = Duration.ofMinutes(15);
    private static final String RESET_PEAK = "5";

    private final MureCli shell;
    private final Map<String, Long> pidsByName;

    /**
     * Creates a meter.
     *
     * @param shell runs the commands, also those of peers
     * @param pidsByName the daemons, whose descendants count as a part of them
     */
    Meter(MureCli shell, Map<String, Long> pidsByName) {
        this.shell = shell;
        this.pidsByName = new TreeMap<>(pidsByName);
    }

    /** Runs a line of shell, which must succeed. Large output belongs in a pipe to {@code cksum}. */
    Cost run(String line) throws IOException {
        Map<String, Daemon> daemons = new LinkedHashMap<>();
        for (Map.Entry<String, Long> daemon : pidsByName.entrySet()) {
            daemons.put(daemon.getKey(), Daemon.observe(daemon.getValue()));
        }
        CliResult result = shell.with("LINE", line)
                .startTyping("exec /usr/bin/time -f '\\n%U %S %M' bash -o pipefail -c \"$LINE\"").await(TIMEOUT);
        String output = result.succeeded();
        String[] usage = result.err().lines().toList().getLast().split(" ");

        Map<String, Double> cpuSeconds = new LinkedHashMap<>();
        cpuSeconds.put("command", Double.parseDouble(usage[0]) + Double.parseDouble(usage[1]));
        long peakKilobytes = Long.parseLong(usage[2]);
        for (Map.Entry<String, Daemon> daemon : daemons.entrySet()) {
            cpuSeconds.put(daemon.getKey(), daemon.getValue().cpuSeconds());
            peakKilobytes += daemon.getValue().peakKilobytes();
        }
        return new Cost(result.took().toNanos() / 1e9, cpuSeconds, peakKilobytes >> 10, output);
    }

    /** A daemon with its children. A child that exits counts in its parent's CPU time, but not in its memory. */
    private record Daemon(ProcessHandle process, Duration cpuBefore) {

        static Daemon observe(long pid) throws IOException {
            ProcessHandle process = ProcessHandle.of(pid).orElseThrow();
            Files.writeString(Path.of("/proc/" + pid + "/clear_refs"), RESET_PEAK);
            return new Daemon(process, CpuTime.ofTree(process));
        }

        double cpuSeconds() {
            return CpuTime.ofTree(process).minus(cpuBefore).toMillis() / 1e3;
        }

        long peakKilobytes() throws IOException {
            return ProcessMemory.peakResident(process.pid());
        }
    }
}
