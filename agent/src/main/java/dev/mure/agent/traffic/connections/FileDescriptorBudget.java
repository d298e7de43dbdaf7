package dev.mure.agent.traffic.connections;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Divides this process's file descriptor limit between proxied connections and flows. The rest is reserved for the
 * agent, which otherwise could reach neither the managers nor its engine.
 */
public record FileDescriptorBudget(int limit) {

    /** The usual default of a shell, used if the limit cannot be read. */
    private static final int DEFAULT_LIMIT = 1024;

    private static final Pattern LIMIT_PATTERN = Pattern.compile("(?m)^Max open files +([0-9]+) ");

    public static FileDescriptorBudget ofThisProcess() {
        try {
            return parse(Files.readString(Path.of("/proc/self/limits")));
        } catch (IOException e) {
            return new FileDescriptorBudget(DEFAULT_LIMIT);
        }
    }

    static FileDescriptorBudget parse(String limits) {
        Matcher limit = LIMIT_PATTERN.matcher(limits);
        return new FileDescriptorBudget(
                limit.find() ? (int) Math.min(Long.parseLong(limit.group(1)), Integer.MAX_VALUE) : DEFAULT_LIMIT);
    }

    /** Each proxied connection uses two sockets. */
    public int maxConnections() {
        return limit / 8 * 3;
    }

    /** With {@link #maxHttpTaskConnections}, leaves a sixth of {@link #maxConnections} to published ports. */
    public int maxHttpClients() {
        return limit / 2;
    }

    public int maxHttpTaskConnections() {
        return limit / 8;
    }

    public int maxFlows() {
        return limit / 8;
    }
}
