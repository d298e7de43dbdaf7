package dev.mure.cli.command.lab;

import dev.mure.cli.command.Flags;
import dev.mure.cli.command.lab.fault.Fault;
import dev.mure.cli.process.WrongUsage;
import dev.mure.docker.InvalidTextException;
import dev.mure.docker.ShellWords;
import dev.mure.node.TextFile;
import dev.mure.node.template.GoDuration;
import java.io.IOException;
import java.nio.file.InvalidPathException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** A series of faults, looks and commands, with their times. */
record LabScript(List<Step> steps) {
    /** What a line is. */
    enum Kind {
        FAULT, STATUS, COMMAND
    }

    /**
     * One line.
     *
     * @param place file and number, for errors
     * @param at from the script's beginning; it is not done earlier
     */
    record Step(String place, Duration at, Kind kind, List<String> words) {}

    static LabScript read(String file) {
        try {
            return parse(file,
                    file.equals("-") ? TextFile.read(System.in, TextFile.MAX_BYTES) : TextFile.read(Path.of(file)));
        } catch (NoSuchFileException e) {
            throw new WrongUsage("no such script: " + file);
        } catch (IOException | InvalidPathException e) {
            throw new WrongUsage("cannot read " + file + ": " + e.getMessage());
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
                steps.add(step(place, ShellWords.split(lines.get(i)),
                        steps.isEmpty() ? Duration.ZERO : steps.getLast().at));
            } catch (InvalidTextException e) {
                throw new WrongUsage(place + ": expected " + e.expected());
            } catch (WrongUsage e) {
                throw new WrongUsage(place + ": " + e.getMessage());
            }
        }
        if (steps.isEmpty()) {
            throw new WrongUsage(file + " has no steps");
        }
        return new LabScript(steps);
    }

    private static Step step(String place, List<String> line, Duration before) {
        boolean timed = line.getFirst().matches("[0-9].*");
        Duration at = timed ? time(line.getFirst()) : before;
        if (at.compareTo(before) < 0) {
            throw new WrongUsage(
                    line.getFirst() + " is before the line above: times count from the script's beginning");
        }
        List<String> words = line.subList(timed ? 1 : 0, line.size());
        if (words.isEmpty()) {
            throw new WrongUsage("expected a command after the time");
        }
        return new Step(place, at, kind(words), words);
    }

    private static Kind kind(List<String> words) {
        return switch (words.getFirst()) {
            case "mure" -> {
                if (words.size() == 1 || words.get(1).equals("lab") || words.get(1).startsWith("-")) {
                    throw new WrongUsage(
                            "expected a command for the lab's cluster, such as 'mure service ls'; faults stand without 'mure lab'");
                }
                yield Kind.COMMAND;
            }
            case "status" -> {
                if (words.size() > 1 && !words.equals(List.of("status", "--wait"))) {
                    throw new WrongUsage("expected 'status' or 'status --wait'");
                }
                yield Kind.STATUS;
            }
            case "start", "stop", "run" -> throw new WrongUsage(
                    "'" + words.getFirst() + "' can't be in a script, which works on a lab that runs");
            default -> {
                Fault _ = Fault.parse(words);
                yield Kind.FAULT;
            }
        };
    }

    private static Duration time(String text) {
        try {
            return GoDuration.parse(text);
        } catch (IllegalArgumentException e) {
            throw Flags.invalid("the time", text, GoDuration.EXPECTED);
        }
    }
}
