package dev.mure.agent;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Detects the CPU and memory capacity of this host. */
final class HostResources {

    private static final Pattern MEM_TOTAL = Pattern.compile("(?m)^MemTotal:\\s+([0-9]+) kB$");

    private HostResources() {}

    static long nanoCpus() {
        return Runtime.getRuntime().availableProcessors() * 1_000_000_000L;
    }

    /** Returns the total memory; 0 if unknown. */
    static long memoryBytes() {
        try {
            Matcher matcher = MEM_TOTAL.matcher(Files.readString(Path.of("/proc/meminfo")));
            return matcher.find() ? Long.parseLong(matcher.group(1)) * 1024 : 0;
        } catch (IOException e) {
            return 0;
        }
    }
}
