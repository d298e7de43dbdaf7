package dev.mure.cli.command.manual;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/** The help content of a command, independent of the output format. */
record CommandDescription(CommandLine commandLine) {

    /** Returns the full name, such as {@code mure service create}. */
    String name() {
        return spec().qualifiedName(" ");
    }

    String simpleName() {
        return spec().name();
    }

    String synopsis() {
        return String.join(" ", spec().usageMessage().customSynopsis()).strip();
    }

    String summary() {
        return description().getFirst();
    }

    List<String> aliases() {
        return List.of(spec().aliases());
    }

    /** Returns the paragraphs of the description. Lines that begin with a space are preformatted. */
    List<String> description() {
        return lines(spec().usageMessage().description());
    }

    /** Returns the text after the flags, except for a group, whose text only points to the help of its subcommands. */
    List<String> footer() {
        boolean isGroup = !subcommands().isEmpty() && spec().userObject() == null;
        return isGroup ? List.of() : lines(spec().usageMessage().footer());
    }

    /**
     * Returns the flags by their help heading; the first heading is empty. Omits {@code --help}, which every command
     * has.
     */
    Map<String, List<FlagDescription>> flags() {
        Map<String, List<FlagDescription>> groups = new LinkedHashMap<>();
        groups.put("", new ArrayList<>());
        for (OptionSpec option : spec().options()) {
            if (!option.hidden() && !option.longestName().equals("--help")) {
                String heading = option.usageHelp() || option.versionHelp() ? "" : option.descriptionKey();
                groups.computeIfAbsent(Objects.requireNonNullElse(heading, ""), _ -> new ArrayList<>())
                        .add(FlagDescription.of(option));
            }
        }
        groups.values().removeIf(List::isEmpty);
        groups.values().forEach(flags -> flags.sort(Comparator.comparing(flag -> flag.names().getLast())));
        return groups;
    }

    /** Returns the command's own exit codes, by number; empty for client commands, which share the same codes. */
    Map<String, String> exitCodes() {
        return spec().usageMessage().exitCodeList();
    }

    List<CommandDescription> subcommands() {
        return new LinkedHashSet<>(commandLine.getSubcommands().values()).stream().map(CommandDescription::new)
                .toList();
    }

    /** Returns all subcommands recursively, each before its own subcommands. */
    List<CommandDescription> descendants() {
        return subcommands().stream()
                .flatMap(command -> Stream.concat(Stream.of(command), command.descendants().stream())).toList();
    }

    private CommandSpec spec() {
        return commandLine.getCommandSpec();
    }

    private static List<String> lines(String... texts) {
        return Stream.of(texts).flatMap(text -> text.replace("%n", "\n").replace("%%", "%").lines())
                .filter(text -> !text.isBlank()).toList();
    }
}
