package dev.mure.cli.command.manual;

import dev.mure.cli.command.FlagSpecs;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import picocli.CommandLine.Model.OptionSpec;

/**
 * A flag as shown in the reference.
 *
 * @param names the flag's names, the short one first
 * @param label the placeholder of its value; empty if it takes none
 * @param defaultValue the default; empty if the help does not state one
 */
record FlagDescription(List<String> names, String label, String defaultValue, String description) {

    /**
     * Patterns with which help texts state a default. Group 1 is the default; group 2, if present, is the part of the
     * match that remains in the text.
     */
    private static final List<Pattern> DEFAULT_PATTERNS = List.of(
            Pattern.compile(" \\(default:? ([^)]+)\\)"),
            Pattern.compile(" Default:? (.+?)(?:\\.(?= [A-Z])|\\.?$)"),
            Pattern.compile("(?<=^|[:;,] | or )(?=(\\S+))(\\S+(?: = [^;(]+)?) \\(default\\)"));

    static FlagDescription of(OptionSpec option) {
        List<String> names = Arrays.stream(option.names()).sorted(Comparator.comparingInt(String::length)).toList();
        return of(names, FlagSpecs.needsValue(option) ? option.paramLabel() : "",
                String.join(" ", option.description()).replace("%%", "%"), option.required());
    }

    static FlagDescription of(List<String> names, String label, String help, boolean required) {
        for (Pattern pattern : DEFAULT_PATTERNS) {
            Matcher matcher = pattern.matcher(help);
            if (matcher.find()) {
                return new FlagDescription(names, label, matcher.group(1),
                        matcher.replaceFirst(matcher.groupCount() > 1 ? "$2" : ""));
            }
        }
        return new FlagDescription(names, label, required ? "required" : "", help);
    }

    /** Returns the flag as it is typed: its names and the placeholder of its value. */
    String usage() {
        return String.join(", ", names) + (label.isEmpty() ? "" : " " + label);
    }
}
