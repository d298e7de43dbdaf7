package dev.mure.it.golden;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Expected output, with placeholders for values that differ between runs: {@code <id>} (25 characters),
 * {@code <short-id>} (12), {@code <age>}, {@code <node>}, {@code <version>}, {@code <manager-status>}. Table cells are
 * separated by {@code |}; see {@link DockerTable#toPipeSeparated}.
 */
public final class GoldenText {

    private static final Pattern PLACEHOLDER = Pattern.compile("<([a-z-]+)>");
    private static final Map<String, String> PATTERNS = new TreeMap<>(Map.of(
            "id", "[0-9a-z]{25}",
            "short-id", "[0-9a-z]{12}",
            "age", "(?:[Ll]ess than a second|1 second|[0-9]+ seconds|[Aa]bout a minute|[0-9]+ minutes)",
            "node", "[amw][1-9]",
            "manager-status", "(?:Leader|Reachable)",
            "version", "[0-9][0-9A-Za-z.+~-]*"));

    private final String name;
    private final List<String> lines;

    private GoldenText(String name, List<String> lines) {
        this.name = name;
        this.lines = lines;
    }

    /** Loads a resource from this class's package. */
    public static GoldenText load(String name) {
        return new GoldenText(name, read(name).lines().toList());
    }

    static String read(String name) {
        try (InputStream in = GoldenText.class.getResourceAsStream(name)) {
            assertThat(in).as("golden text %s", name).isNotNull();
            return new String(in.readAllBytes(), StandardCharsets.UTF_8);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Returns a copy without the given line. */
    public GoldenText without(String line) {
        return new GoldenText(name, lines.stream().filter(other -> !other.equals(line)).toList());
    }

    /** Asserts that the output matches this text. */
    public void assertMatches(String output) {
        List<String> printed = output.lines().toList();
        for (int i = 0; i < Math.min(lines.size(), printed.size()); i++) {
            assertThat(printed.get(i)).as("line %s of %s, in\n%s", i + 1, name, output).matches(pattern(lines.get(i)));
        }
        assertThat(printed).as("lines of %s", name).hasSameSizeAs(lines);
    }

    /** Asserts that the output is a table that matches this text. */
    public void assertMatchesTable(String output) {
        assertMatches(DockerTable.parse(output).toPipeSeparated());
    }

    private static Pattern pattern(String line) {
        StringBuilder pattern = new StringBuilder();
        Matcher placeholders = PLACEHOLDER.matcher(line);
        int from = 0;
        while (placeholders.find()) {
            String regex = PATTERNS.get(placeholders.group(1));
            assertThat(regex).as("meaning of %s", placeholders.group()).isNotNull();
            pattern.append(Pattern.quote(line.substring(from, placeholders.start()))).append(regex);
            from = placeholders.end();
        }
        return Pattern.compile(pattern.append(Pattern.quote(line.substring(from))).toString());
    }
}
