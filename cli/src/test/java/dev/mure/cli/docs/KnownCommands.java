package dev.mure.cli.docs;

import java.nio.file.Path;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The commands and flags listed in {@code docs/reference}, which is generated from all three programs.
 * {@code ReferenceIT} checks that the reference is up to date.
 */
final class KnownCommands {

    private static final String ROOT = "mure";
    private static final Pattern HEADING = Pattern.compile("#+ (mure .*)");
    private static final Pattern FLAG_ROW = Pattern.compile("\\| `((?:-[\\w-]+(?:, )?)+)( [^`]+)?` \\|.*");
    /** Hidden commands, which appear in no command list. */
    private static final Set<String> HIDDEN = Set.of("mure aot-cache", "mure reference");
    /** Commands where everything after the first argument belongs to another program. */
    private static final Set<String> PASS_THROUGH = Set.of("mure service create", "mure exec", "mure run");

    /** Command to flag name to whether the flag takes a value. */
    private final Map<String, Map<String, Boolean>> commands = new HashMap<>();

    KnownCommands(List<Path> reference) {
        for (Path page : reference) {
            String command = ROOT;
            for (String line : Markdown.read(page).text().lines().toList()) {
                Matcher heading = HEADING.matcher(line);
                Matcher row = FLAG_ROW.matcher(line);
                command = heading.matches() ? heading.group(1) : command;
                Map<String, Boolean> flags = commands.computeIfAbsent(command, _ -> new HashMap<>());
                if (row.matches()) {
                    List.of(row.group(1).split(", ")).forEach(name -> flags.put(name, row.group(2) != null));
                } else if (line.startsWith("Also called")) {
                    String group = command.substring(0, command.lastIndexOf(' ') + 1);
                    new Markdown(line).spans().forEach(alias -> commands.put(group + alias, flags));
                }
            }
        }
    }

    /**
     * True if the arguments name a subcommand of a group without the leading {@code mure}, as in {@code service ls}.
     */
    boolean isShortForm(List<String> arguments) {
        return arguments.size() > 1 && commands.containsKey(ROOT + " " + arguments.get(0) + " " + arguments.get(1));
    }

    /** True if any command has the flag. */
    boolean hasFlag(String argument) {
        return commands.values().stream().anyMatch(flags -> flags.containsKey(name(argument)));
    }

    /** Returns the first problem with the arguments that follow {@code mure}, if any. */
    Optional<String> validate(List<String> arguments) {
        String command = ROOT;
        for (Iterator<String> remaining =
                arguments.stream().flatMap(KnownCommands::splitShortFlags).iterator(); remaining.hasNext();) {
            String argument = remaining.next();
            if (argument.matches("--?[a-zA-Z][\\w-]*(=.*)?") && !argument.equals("--help")) {
                Boolean takesValue = flags(command).getOrDefault(name(argument), flags(ROOT).get(name(argument)));
                if (takesValue == null) {
                    return Optional.of(command + " has no flag " + argument);
                }
                if (takesValue && !argument.contains("=") && remaining.hasNext()) {
                    remaining.next();
                }
            } else if (commands.containsKey(command + " " + argument)) {
                command += " " + argument;
            } else if (PASS_THROUGH.contains(command) || HIDDEN.contains(command + " " + argument)) {
                break;
            } else if (isGroup(command) && argument.matches("[a-z][a-z-]*")) {
                return Optional.of(command + " has no command " + argument);
            }
        }
        return Optional.empty();
    }

    private Map<String, Boolean> flags(String command) {
        return commands.getOrDefault(command, Map.of());
    }

    private boolean isGroup(String command) {
        return commands.keySet().stream().anyMatch(other -> other.startsWith(command + " "));
    }

    /** Splits combined short flags: {@code -it} becomes {@code -i -t}. */
    private static Stream<String> splitShortFlags(String argument) {
        return argument.matches("-[a-z]{2,}")
                ? argument.chars().skip(1).mapToObj(letter -> "-" + (char) letter)
                : Stream.of(argument);
    }

    private static String name(String flag) {
        return flag.replaceFirst("=.*", "");
    }
}
