package dev.mure.cli.docs;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** A minimal Markdown parser that extracts only the parts that the docs checks need. */
record Markdown(String text) {

    private static final Pattern BLOCK = Pattern.compile("(?ms)^ *```(\\w*)[^\n]*\n(.*?)^ *```$");
    private static final Pattern SPAN = Pattern.compile("`([^`]+)`");
    private static final Pattern LINK = Pattern.compile("]\\(([^)]+)\\)");
    private static final Pattern HEADING = Pattern.compile("(?m)^#+ (.*)");
    private static final List<String> COMMAND_LANGUAGES = List.of("", "sh", "console", "ini");

    static Markdown read(Path file) {
        try {
            return new Markdown(Files.readString(file));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Returns the links within the repository. */
    List<String> links() {
        return findAll(LINK, SPAN.matcher(prose()).replaceAll("")).filter(link -> !link.contains("://")).toList();
    }

    /** Returns the heading anchors as GitHub generates them. */
    List<String> anchors() {
        return findAll(HEADING, prose())
                .map(heading -> heading.toLowerCase(Locale.ROOT).replaceAll("[^\\w -]", "").replace(' ', '-')).toList();
    }

    List<String> spans() {
        return findAll(SPAN, prose()).map(span -> span.replaceAll("\\s+", " ")).toList();
    }

    /** Returns the lines of the code blocks that may contain commands, with continuation lines joined. */
    List<String> codeLines() {
        return BLOCK.matcher(text).results().filter(block -> COMMAND_LANGUAGES.contains(block.group(1)))
                .flatMap(block -> block.group(2).replace("\\\n", " ").lines()).toList();
    }

    private String prose() {
        return BLOCK.matcher(text).replaceAll("");
    }

    private static Stream<String> findAll(Pattern pattern, String input) {
        return pattern.matcher(input).results().map(result -> result.group(1));
    }
}
