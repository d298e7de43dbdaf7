package dev.mure.cli.command.swarm;

import dev.mure.cli.context.PrivateFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/**
 * The content of a systemd environment file, in which one variable has the options of a service. Edits leave the
 * operator's other lines and options as they are.
 */
record UnitSettings(Path file, String variable, String text) {

    /** White space, which includes the continuation of a line. */
    private static final String SPACE = "(?:\\s|\\\\\\n)";

    static UnitSettings read(Path file, String variable) throws IOException {
        return new UnitSettings(file, variable, Files.exists(file) ? Files.readString(file) : "");
    }

    boolean has(String flag) {
        return optionPattern(flag).matcher(options()).find();
    }

    /** Removes the flags that are among the given words, with their values. */
    UnitSettings without(Collection<String> words) {
        String options = options();
        for (String word : words) {
            if (word.startsWith("--")) {
                options = optionPattern(word).matcher(options).replaceAll("");
            }
        }
        return withOptions(options);
    }

    /** Adds flags and their values, in place of earlier ones. */
    UnitSettings with(List<String> words) {
        return withOptions(without(words).options() + ' ' + String.join(" ", words));
    }

    /** The file is private, because users add passwords to it. systemd reads it as root. */
    void write() throws IOException {
        PrivateFile.write(file, text);
    }

    /** Writes the file, or deletes it if it sets nothing. */
    void writeOrDelete() throws IOException {
        if (text.isBlank() || text.strip().equals(variable + '=')) {
            Files.deleteIfExists(file);
        } else {
            write();
        }
    }

    private static Pattern optionPattern(String flag) {
        return Pattern.compile("(?:^|" + SPACE + "+)" + Pattern.quote(flag)
                + "(?:=[^\\s\\\\]*|" + SPACE + "+[^-\\s\\\\][^\\s\\\\]*)?(?![^\\s\\\\])");
    }

    /** Finds the last assignment, which is the one that counts. Its groups are the quoted part and the rest. */
    private Optional<MatchResult> assignment() {
        return Pattern.compile("(?m)^[ \\t]*" + variable
                + "[ \\t]*=[ \\t]*(\"(?:[^\"\\\\]++|\\\\[\\s\\S])*+\"|'[^']*'|)((?:[^\\\\\\n]++|\\\\[\\s\\S])*+)")
                .matcher(text).results().reduce((_, last) -> last);
    }

    private String options() {
        return assignment().map(found -> found.group(1).replaceAll("(?s)\\A.|.\\z", "") + found.group(2)).orElse("");
    }

    private UnitSettings withOptions(String options) {
        MatchResult found = assignment().orElse(null);
        if (found == null) {
            String lines = text.isEmpty() || text.endsWith("\n") ? text : text + '\n';
            return new UnitSettings(file, variable, lines + variable + '=' + options.strip() + '\n');
        }
        String quote = found.group(1).isEmpty() ? "" : found.group(1).substring(0, 1);
        return new UnitSettings(file, variable,
                text.substring(0, found.start(1)) + quote + options.strip() + quote + text.substring(found.end()));
    }
}
