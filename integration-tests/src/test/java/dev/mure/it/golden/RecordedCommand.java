package dev.mure.it.golden;

import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A Docker CLI command and its result.
 *
 * @param output standard output and standard error, interleaved as in a terminal
 */
public record RecordedCommand(String command, String output, int exitCode) {

    private record Mask(Pattern pattern, String replacement) {
        Mask(String pattern, String replacement) {
            this(Pattern.compile(pattern, Pattern.MULTILINE), replacement);
        }
    }

    /** Masks for values that differ even between two Docker swarms. */
    private static final List<Mask> COMMON_MASKS = List.of(
            new Mask("(?s)-----BEGIN CERTIFICATE-----.+?-----END CERTIFICATE-----", "<certificate>"),
            new Mask("(Issuer ?(?:Subject|Public ?Key)\"?: \"?)[\\w+/=]+", "$1<base64>"),
            new Mask("TKN-1-(<.*>|\\S+)", "TKN-1-<token>"),
            new Mask("\\b[a-z0-9]{25}\\b", "<id>"),
            new Mask("(^|\"ID\":\"|\\.\\d\\.)[a-z0-9]{12}\\b", "$1<short-id>"),
            new Mask("\"Index\": \\d+", "\"Index\": <number>"),
            new Mask("\\d{4}-\\d\\d-\\d\\d[T ][\\d:.]+( \\+0000 utc|Z)", "<time>"),
            new Mask("(?i)(less than a|about a|\\d+) (second|minute)s? ago", "<age> ago"),
            new Mask("\\b\\d+(\\.\\d+){3}\\b", "<address>"),
            new Mask("<address>:\\d+", "<address>:<port>"),
            new Mask("(Mure:\nVersion:) .*", "$1 <version>"),
            new Mask("^Runtimes: .*", "Runtimes: <in any order>"),
            // These lines repeat or are absent depending on when the client polls.
            new Mask("^(rollback: rollback completed|verify: Detected task failure)\n", ""),
            new Mask("(^(overall progress:|job progress:|active tasks:|\\d/\\d:|verify: Waiting).*\n)+",
                    "<progress>\n"));

    /** Masks for host properties and for the identity of the leader. */
    private static final List<Mask> NODE_MASKS = List.of(
            new Mask("((?:CPUs|Memory|MemoryBytes|Architecture)\"?: \"?)[1-9a-z][\\w.]*", "$1<machine>"),
            new Mask("\\b\\d\\d\\.\\d+\\.\\d+[\\w+]*", "<version>"),
            new Mask("Active (Leader|Reachable)", "Active <manager>"),
            new Mask("Leader: (Yes|No)", "Leader: <yes-or-no>"));

    private static final Mask NODE_NAME_MASK = new Mask("\\b[mw]\\d\\b", "<node>");

    /**
     * The slots and nodes that get the bad image are random. The number of failures and the state of the next attempt
     * depend on timing.
     */
    private static final List<Mask> CRASH_LOOP_MASKS = List.of(
            new Mask("(\\\\_ )?redis\\.\\d", "redis.<slot>"),
            new Mask("^.*(redis:bad <node> (?!Shutdown Failed)|Shutdown Running).*\n", ""),
            new Mask("^<short-id> \\S+ \\w+:\\S+ m1 \\w+ \\w+ <age> ago.*", "<a task of m1>"),
            new Mask(" \\|.*", " | <what it wrote>"));

    /** Returns true if the command changes nothing, so that it can be retried. */
    public boolean isReadOnly() {
        return matches("(version|info|\\w+ (ls|ps|inspect|logs|services))\\b.*");
    }

    /** Returns true if the arguments after {@code docker} match the regular expression. */
    public boolean matches(String pattern) {
        return command.matches("docker (?:" + pattern + ")");
    }

    /** Returns a copy with different output. */
    public RecordedCommand withOutput(String newOutput) {
        return new RecordedCommand(command, newOutput, exitCode);
    }

    /**
     * Returns the output and exit code, with placeholders such as {@code <id>} for nondeterministic values and without
     * the padding that depends on them.
     */
    public String masked() {
        String text = masked(joinLines(output.lines().map(line -> line.strip().replaceAll("\\s+", " "))
                .filter(line -> !line.isEmpty())), COMMON_MASKS);
        if (matches("node (ls|inspect).*")) {
            text = masked(text, NODE_MASKS);
        }
        if (matches("(service|stack) (ps|logs) .*") && !matches("service ps g")) {
            text = masked(text, List.of(NODE_NAME_MASK));
        }
        if (matches("service logs .*|node ps .*") || (matches("service ps .*") && text.contains("redis:bad"))) {
            text = joinLines(masked(text, CRASH_LOOP_MASKS).lines().distinct().sorted());
        }
        if (matches("stack deploy .*|service ps job1")) {
            // The client prints these in hash table order or in id order.
            text = joinLines(text.lines().sorted());
        }
        return text + "[exit " + exitCode + "]\n";
    }

    private static String masked(String text, List<Mask> masks) {
        String masked = text;
        for (Mask mask : masks) {
            masked = mask.pattern.matcher(masked).replaceAll(mask.replacement);
        }
        return masked;
    }

    static String joinLines(Stream<String> lines) {
        return lines.map(line -> line + "\n").collect(Collectors.joining());
    }
}
