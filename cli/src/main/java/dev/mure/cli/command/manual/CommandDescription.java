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

/** What a command says of itself, for pages of any kind. */
record CommandDescription(CommandLine line) {

    /** All of its words: {@code mure service create}. */
    String name() {
        return spec().qualifiedName(" ");
    }

    String word() {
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

    /** Paragraphs; lines that begin with a blank are to be shown as they are. */
    List<String> description() {
        return lines(spec().usageMessage().description());
    }

    /** What stands after the flags. Of a command that only has others it says no more than how to get their help. */
    List<String> footer() {
        return lines(spec().usageMessage().footer()).stream().filter(text -> !text.startsWith("See 'mure ")).toList();
    }

    /** By the headings that they have in help; the first is empty. Without {@code --help}, which all have. */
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

    /** Its own, by number; empty for all commands of the client, which have the same. */
    Map<String, String> exitCodes() {
        return spec().usageMessage().exitCodeList();
    }

    List<CommandDescription> commands() {
        return new LinkedHashSet<>(line.getSubcommands().values()).stream().map(CommandDescription::new).toList();
    }

    /** All that are below it, each before its own. */
    List<CommandDescription> descendants() {
        return commands().stream()
                .flatMap(command -> Stream.concat(Stream.of(command), command.descendants().stream())).toList();
    }

    private CommandSpec spec() {
        return line.getCommandSpec();
    }

    private static List<String> lines(String... texts) {
        return Stream.of(texts).flatMap(text -> text.replace("%n", "\n").replace("%%", "%").lines())
                .filter(text -> !text.isBlank()).toList();
    }
}
