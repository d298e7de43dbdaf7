package dev.mure.cli.command.lab;

import dev.mure.cli.command.Flags;
import dev.mure.cli.command.lab.fault.FaultAction;
import dev.mure.cli.process.UsageErrors;
import dev.mure.docker.InvalidTextException;
import dev.mure.docker.ShellWords;
import dev.mure.node.TextFile;
import dev.mure.node.template.GoDuration;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.InvalidPathException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** A timed sequence of faults, status checks and commands. */
record LabScript(List<Step> steps) {
    private static final int MAX_PORT = 65_535;
    /** Matches a line: an optional time, followed by the action. */
    private static final Pattern LINE = Pattern.compile("(?:(\\+?[0-9]\\S*)\\s*)?(.*)", Pattern.DOTALL);
    /** Matches {@code say} before shell-style splitting, because its text may contain an apostrophe. */
    private static final Pattern SAY = Pattern.compile("say(?:\\s+|$)(.*)", Pattern.DOTALL);

    /** The action of one line. */
    sealed interface Action {
        record Inflict(List<String> fault) implements Action {}

        record Look(boolean waits) implements Action {}

        record Say(String text) implements Action {}

        record BeginLoad(int port) implements Action {}

        /** A {@code mure} command, with its piped input and whether it is expected to fail. */
        record Type(List<String> arguments, Optional<String> input, boolean fails) implements Action {}
    }

    /**
     * One line of the script.
     *
     * @param location the file and line number, for error messages
     * @param notBefore the earliest start, measured from the start of the script
     * @param delay the delay after the end of the previous step
     * @param text the line as typed, without its time
     */
    record Step(String place, Duration at, Duration delay, String text, Action action) {}

    static LabScript read(String file, InputStream standardInput) {
        try {
            return parse(file,
                    file.equals("-") ? TextFile.read(standardInput, TextFile.MAX_BYTES) : TextFile.read(Path.of(file)));
        } catch (NoSuchFileException e) {
            throw new UsageErrors("no such script: " + file);
        } catch (IOException | InvalidPathException e) {
            throw new UsageErrors("cannot read " + file + ": " + e.getMessage());
        }
    }

    static LabScript parse(String file, String text) {
        List<Step> steps = new ArrayList<>();
        List<String> lines = text.lines().map(String::strip).toList();
        for (int i = 0; i < lines.size(); i++) {
            if (lines.get(i).isEmpty() || lines.get(i).startsWith("#")) {
                continue;
            }
            String place = file + ", line " + (i + 1);
            try {
                steps.add(step(place, lines.get(i),
                        steps.isEmpty() ? Duration.ZERO : steps.getLast().at));
            } catch (InvalidTextException e) {
                throw new UsageErrors(place + ": expected " + e.expected());
            } catch (UsageErrors e) {
                throw new UsageErrors(place + ": " + e.getMessage());
            }
        }
        if (steps.isEmpty()) {
            throw new UsageErrors(file + " has no steps");
        }
        return new LabScript(steps);
    }

    private static Step step(String place, String line, Duration before) {
        MatchResult parts = LINE.matcher(line).results().findFirst().orElseThrow();
        String time = Objects.requireNonNullElse(parts.group(1), "+0s");
        String text = parts.group(2);
        boolean relative = time.startsWith("+");
        Duration at = relative ? before : time(time);
        if (at.compareTo(before) < 0) {
            throw new UsageErrors(time + " is before the line above: times count from the script's beginning,"
                    + " or with a + from that line");
        }
        return new Step(place, at, relative ? time(time.substring(1)) : Duration.ZERO, text, action(text));
    }

    private static Action action(String text) {
        Matcher say = SAY.matcher(text);
        if (say.matches()) {
            return new Action.Say(say.group(1));
        }
        List<String> words = ShellWords.split(text);
        if (words.isEmpty()) {
            throw new UsageErrors("expected a command after the time");
        }
        return switch (words.getFirst()) {
            case "mure", "echo" -> command(words, false);
            case "!" -> command(words.subList(1, words.size()), true);
            case "load" -> load(words);
            case "status" -> {
                if (words.size() > 1 && !words.equals(List.of("status", "--wait"))) {
                    throw new UsageErrors("expected 'status' or 'status --wait'");
                }
                yield new Action.Look(words.size() > 1);
            }
            case "start", "stop", "run" -> throw new UsageErrors(
                    "'" + words.getFirst() + "' can't be in a script, which works on a lab that runs");
            default -> {
                FaultAction _ = FaultAction.parse(words);
                yield new Action.Inflict(words);
            }
        };
    }

    private static Action command(List<String> line, boolean fails) {
        boolean piped = line.indexOf("echo") == 0;
        int pipe = piped ? line.indexOf("|") : -1;
        if (piped && pipe < 0) {
            throw new UsageErrors("expected 'echo TEXT | mure COMMAND'; to print something, write 'say TEXT'");
        }
        List<String> words = line.subList(pipe + 1, line.size());
        if (words.size() < 2 || !words.getFirst().equals("mure") || words.get(1).equals("lab")
                || words.get(1).startsWith("-")) {
            throw new UsageErrors(
                    "expected a command for the lab's cluster, such as 'mure service ls'; faults stand without 'mure lab'");
        }
        return new Action.Type(words.subList(1, words.size()),
                piped ? Optional.of(echoed(line.subList(1, pipe))) : Optional.empty(), fails);
    }

    private static String echoed(List<String> arguments) {
        return arguments.indexOf("-n") == 0
                ? String.join(" ", arguments.subList(1, arguments.size()))
                : String.join(" ", arguments) + "\n";
    }

    private static Action load(List<String> words) {
        int port = words.size() == 2 && words.get(1).matches("[0-9]{1,5}") ? Integer.parseInt(words.get(1)) : 0;
        if (port < 1 || port > MAX_PORT) {
            throw new UsageErrors("expected 'load PORT' with a published port, such as 'load 8080'");
        }
        return new Action.BeginLoad(port);
    }

    private static Duration time(String text) {
        try {
            return GoDuration.parse(text);
        } catch (IllegalArgumentException e) {
            throw Flags.invalid("the time", text, GoDuration.EXPECTED);
        }
    }
}
