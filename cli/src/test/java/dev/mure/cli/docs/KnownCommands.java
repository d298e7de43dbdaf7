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

/** Commands and flags as {@code docs/reference} has them: that is made of all three programs, and {@code ReferenceIT} keeps it so. */
final class KnownCommands {

    private static final String ROOT = "mure";
    private static final Pattern HEADING = Pattern.compile("#+ (mure .*)");
    private static final Pattern FLAG_ROW = Pattern.compile("\\| `((?:-[\\w-]+(?:, )?)+)( [^`]+)?` \\|.*");
    /** In no list of commands. */
    private static final Set<String> UNLISTED = Set.of("mure aot-cache", "mure reference");
    /** What follows their first argument is another program's. */
    private static final Set<String> RUN_OTHERS = Set.of("mure service create", "mure exec");

    /** By command its flags, and whether each takes a value. */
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

    /** Whether the words would name a command below a group if {@code mure} stood before them, as {@code service ls} does. */
    boolean isShortForm(List<String> words) {
        return words.size() > 1 && commands.containsKey(ROOT + " " + words.get(0) + " " + words.get(1));
    }

    /** Whether any command has it. */
    boolean hasFlag(String word) {
        return commands.values().stream().anyMatch(flags -> flags.containsKey(name(word)));
    }

    /** What is wrong with the words behind {@code mure}. */
    Optional<String> fault(List<String> words) {
        String command = ROOT;
        for (Iterator<String> next = words.stream().flatMap(KnownCommands::unbundled).iterator(); next.hasNext();) {
            String word = next.next();
            if (word.matches("--?[a-zA-Z][\\w-]*(=.*)?") && !word.equals("--help")) {
                Boolean takesValue = flags(command).getOrDefault(name(word), flags(ROOT).get(name(word)));
                if (takesValue == null) {
                    return Optional.of(command + " has no flag " + word);
                }
                if (takesValue && !word.contains("=") && next.hasNext()) {
                    next.next();
                }
            } else if (commands.containsKey(command + " " + word)) {
                command += " " + word;
            } else if (RUN_OTHERS.contains(command) || UNLISTED.contains(command + " " + word)) {
                break;
            } else if (isGroup(command) && word.matches("[a-z][a-z-]*")) {
                return Optional.of(command + " has no command " + word);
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

    /** {@code -it} is {@code -i -t}. */
    private static Stream<String> unbundled(String word) {
        return word.matches("-[a-z]{2,}")
                ? word.chars().skip(1).mapToObj(letter -> "-" + (char) letter)
                : Stream.of(word);
    }

    private static String name(String flag) {
        return flag.replaceFirst("=.*", "");
    }
}
