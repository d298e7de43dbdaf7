package dev.mure.cli.command.manual;

import dev.mure.cli.context.PrivateFile;
import dev.mure.cli.process.CommandException;
import dev.mure.cli.process.ExitCode;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/** The pages of the user manual, by file name. */
final class HelpTopics {

    private static final String EXTENSION = ".md";
    /** The name of a directory's table of contents, which is not a topic. */
    private static final String INDEX = "README";
    /** The generated pages that are topics; the others are the help of commands. */
    private static final List<String> REFERENCE_TOPICS = List.of("exit-codes", "files", "variables", "x-mure");

    private final SortedMap<String, Path> pages = new TreeMap<>();

    /**
     * Finds the pages.
     *
     * @param docs the manual's directory; if absent, there are no topics
     */
    HelpTopics(Optional<Path> docs) {
        docs.filter(Files::isDirectory).ifPresent(this::scan);
    }

    private void scan(Path docs) {
        Stream.of(docs, docs.resolve("reference/details")).filter(Files::isDirectory).forEach(this::addAll);
        pages.remove(INDEX);
        Stream.concat(REFERENCE_TOPICS.stream().map(name -> docs.resolve("reference").resolve(name + EXTENSION)),
                Stream.of(docs.resolveSibling("CHANGELOG.md"))).filter(Files::exists)
                .forEach(file -> pages.put(topicOf(file), file));
    }

    private void addAll(Path directory) {
        try (DirectoryStream<Path> files = Files.newDirectoryStream(directory, "*" + EXTENSION)) {
            files.forEach(file -> pages.put(nameOf(file), file));
        } catch (IOException e) {
            throw unreadable(directory, e);
        }
    }

    /** Returns the topic names in alphabetical order. */
    Set<String> names() {
        return pages.keySet();
    }

    /** Returns the Markdown of one of the {@link #names}. */
    String text(String name) {
        Path page = Objects.requireNonNull(pages.get(name), name);
        try {
            return Files.readString(page);
        } catch (IOException e) {
            throw unreadable(page, e);
        }
    }

    String title(String name) {
        return text(name).lines().filter(line -> line.startsWith("# ")).findFirst().map(line -> line.substring(2))
                .orElse("");
    }

    /**
     * Resolves a link in a page to something usable at a terminal: a URL, a {@code mure help} command or a file path.
     */
    String resolveLink(String from, String link) {
        if (link.contains("://")) {
            return link;
        }
        int anchor = link.indexOf('#');
        Path file = Objects.requireNonNull(pages.get(from), from)
                .resolveSibling(anchor < 0 ? link : link.substring(0, anchor)).normalize();
        boolean isCommandPage =
                file.endsWith("reference/" + nameOf(file) + EXTENSION) && !nameOf(file).equals(INDEX);
        return pages.containsValue(file) || isCommandPage ? "mure help " + topicOf(file) : file.toString();
    }

    private static String topicOf(Path file) {
        return nameOf(file).toLowerCase(Locale.ROOT);
    }

    private static String nameOf(Path file) {
        return String.valueOf(file.getFileName()).replace(EXTENSION, "");
    }

    private static CommandException unreadable(Path path, IOException cause) {
        return new CommandException(ExitCode.FAILURE, "can't read " + path + ": " + PrivateFile.reason(cause));
    }
}
