package dev.mure.it.golden;

import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A command of Docker's client and what came of it.
 *
 * @param output standard output and standard error as a terminal shows them
 */
public record RecordedCommand(String command, String output, int exitCode) {

    private record Mask(Pattern what, String word) {
        Mask(String what, String word) {
            this(Pattern.compile(what, Pattern.MULTILINE), word);
        }
    }

    /** What two swarms of Docker don't have in common either. */
    private static final List<Mask> MASKS = List.of(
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
            // Each is repeated or left out by the moments at which the client looks.
            new Mask("^(rollback: rollback completed|verify: Detected task failure)\n", ""),
            new Mask("(^(overall progress:|job progress:|active tasks:|\\d/\\d:|verify: Waiting).*\n)+",
                    "<progress>\n"));

    /** What machines are like, and which manager was elected. */
    private static final List<Mask> OF_NODES = List.of(
            new Mask("((?:CPUs|Memory|MemoryBytes|Architecture)\"?: \"?)[1-9a-z][\\w.]*", "$1<machine>"),
            new Mask("\\b\\d\\d\\.\\d+\\.\\d+[\\w+]*", "<version>"),
            new Mask("Active (Leader|Reachable)", "Active <manager>"),
            new Mask("Leader: (Yes|No)", "Leader: <yes-or-no>"));

    private static final Mask PLACE = new Mask("\\b[mw]\\d\\b", "<node>");

    /** Which slots and nodes got the bad image is chance, and time tells how often it has failed and how far its next try is. */
    private static final List<Mask> OF_A_CRASH_LOOP = List.of(
            new Mask("(\\\\_ )?redis\\.\\d", "redis.<slot>"),
            new Mask("^.*(redis:bad <node> (?!Shutdown Failed)|Shutdown Running).*\n", ""),
            new Mask("^<short-id> \\S+ \\w+:\\S+ m1 \\w+ \\w+ <age> ago.*", "<a task of m1>"),
            new Mask(" \\|.*", " | <what it wrote>"));

    /** Whether it can be repeated, since it changes nothing. */
    public boolean onlyLooks() {
        return is("(version|info|\\w+ (ls|ps|inspect|logs|services))\\b.*");
    }

    /** Whether the words after {@code docker} match. */
    public boolean is(String pattern) {
        return command.matches("docker (?:" + pattern + ")");
    }

    /** The same with another output. */
    public RecordedCommand with(String other) {
        return new RecordedCommand(command, other, exitCode);
    }

    /** Output and exit code with words such as {@code <id>} for what chance decides, and without the blanks that follow from it. */
    public String masked() {
        String text = masked(text(output.lines().map(line -> line.strip().replaceAll("\\s+", " "))
                .filter(line -> !line.isEmpty())), MASKS);
        if (is("node (ls|inspect).*")) {
            text = masked(text, OF_NODES);
        }
        if (is("(service|stack) (ps|logs) .*") && !is("service ps g")) {
            text = masked(text, List.of(PLACE));
        }
        if (is("service logs .*|node ps .*") || (is("service ps .*") && text.contains("redis:bad"))) {
            text = text(masked(text, OF_A_CRASH_LOOP).lines().distinct().sorted());
        }
        if (is("stack deploy .*|service ps job1")) {
            // The client goes by the order of a hash table, or by that of ids.
            text = text(text.lines().sorted());
        }
        return text + "[exit " + exitCode + "]\n";
    }

    private static String masked(String text, List<Mask> masks) {
        String masked = text;
        for (Mask mask : masks) {
            masked = mask.what.matcher(masked).replaceAll(mask.word);
        }
        return masked;
    }

    static String text(Stream<String> lines) {
        return lines.map(line -> line + "\n").collect(Collectors.joining());
    }
}
