package dev.mure.it.cluster;

import com.google.gson.JsonObject;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/**
 * The memory usage of a Java process.
 *
 * @param heap the live heap, in kilobytes
 * @param resident the resident set size, in kilobytes
 */
public record ProcessMemory(long heap, long resident) {

    /** Matches the total of each heap generation, but not the lines below it, which that total includes. */
    private static final Pattern USED = Pattern.compile("(?m)^ *(?!Metaspace|class space).*total.* used ([0-9]+)K");
    private static final Pattern RESIDENT = Pattern.compile("VmRSS:\\s+([0-9]+) kB");
    private static final Pattern PEAK_RESIDENT = Pattern.compile("VmHWM:\\s+([0-9]+) kB");

    /** Forces a garbage collection in the process, then measures its memory. */
    public static ProcessMemory afterCollection(long pid) throws IOException, InterruptedException {
        String _ = Jcmd.run(pid, "GC.run");
        String heap = Jcmd.run(pid, "GC.heap_info");
        return new ProcessMemory(sum(USED, heap), resident(pid));
    }

    /** Returns the resident set size of any process, in kilobytes. */
    public static long resident(long pid) throws IOException {
        return sum(RESIDENT, status(pid));
    }

    /** Returns the highest resident set size that a process has had, in kilobytes. */
    public static long peakResident(long pid) throws IOException {
        return sum(PEAK_RESIDENT, status(pid));
    }

    private static String status(long pid) throws IOException {
        return Files.readString(Path.of("/proc", Long.toString(pid), "status"));
    }

    private static long sum(Pattern pattern, String text) throws IOException {
        List<MatchResult> matches = pattern.matcher(text).results().toList();
        if (matches.isEmpty()) {
            throw new IOException("not what was expected: " + text);
        }
        return matches.stream().mapToLong(match -> Long.parseLong(match.group(1))).sum();
    }

    /** Adds this measurement and a later one to the results, in megabytes. */
    public void describe(JsonObject json, String name, ProcessMemory later) {
        json.addProperty(name + "_heap_before", heap >> 10);
        json.addProperty(name + "_heap_after", later.heap >> 10);
        json.addProperty(name + "_resident_before", resident >> 10);
        json.addProperty(name + "_resident_after", later.resident >> 10);
    }
}
