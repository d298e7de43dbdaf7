package dev.mure.agent.traffic.connections;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * How many files and connections this process may have open, and how many of them are for what it passes on. The rest is its own: without it the agent
 * would reach neither managers nor its engine.
 */
public record FileDescriptorBudget(int limit) {

    /** What a shell gives where the system says nothing. */
    private static final int USUAL = 1024;

    private static final Pattern LIMIT = Pattern.compile("(?m)^Max open files +([0-9]+) ");

    public static FileDescriptorBudget ofThisProcess() {
        try {
            return parse(Files.readString(Path.of("/proc/self/limits")));
        } catch (IOException e) {
            return new FileDescriptorBudget(USUAL);
        }
    }

    static FileDescriptorBudget parse(String limits) {
        Matcher limit = LIMIT.matcher(limits);
        return new FileDescriptorBudget(limit.find() ? (int) Math.min(Long.parseLong(limit.group(1)), Integer.MAX_VALUE) : USUAL);
    }

    /** Each has two ends. */
    public int connections() {
        return limit / 8 * 3;
    }

    public int flows() {
        return limit / 8;
    }
}
