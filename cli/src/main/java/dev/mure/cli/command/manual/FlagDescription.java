package dev.mure.cli.command.manual;

import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import picocli.CommandLine.Model.OptionSpec;

/**
 * A flag as the reference shows it.
 *
 * @param names the short one first
 * @param label of its value; empty if it takes none
 * @param byDefault what holds without it; empty if its help does not say
 */
record FlagDescription(List<String> names, String label, String byDefault, String meaning) {

    /** The ways in which help says a default. The first group is the default; the second, if there is one, what stays of the match. */
    private static final List<Pattern> DEFAULTS = List.of(
            Pattern.compile(" \\(default:? ([^)]+)\\)"),
            Pattern.compile(" Default:? (.+?)(?:\\.(?= [A-Z])|\\.?$)"),
            Pattern.compile("(?<=^|[:;,] | or )(?=(\\S+))(\\S+(?: = [^;(]+)?) \\(default\\)"));

    static FlagDescription of(OptionSpec option) {
        List<String> names = Arrays.stream(option.names()).sorted(Comparator.comparingInt(String::length)).toList();
        return of(names, option.type() == boolean.class ? "" : option.paramLabel(),
                String.join(" ", option.description()).replace("%%", "%"), option.required());
    }

    static FlagDescription of(List<String> names, String label, String help, boolean required) {
        for (Pattern pattern : DEFAULTS) {
            Matcher found = pattern.matcher(help);
            if (found.find()) {
                return new FlagDescription(names, label, found.group(1), found.replaceFirst(found.groupCount() > 1 ? "$2" : ""));
            }
        }
        return new FlagDescription(names, label, required ? "must be given" : "", help);
    }

    /** As it is typed. */
    String usage() {
        return String.join(", ", names) + (label.isEmpty() ? "" : " " + label);
    }
}
