package dev.mure.it.manual;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Iterator;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A command from a manual page. It must exit with 0, unless it has the comment {@code # exit code N}.
 *
 * @param expectedLines the lines below the command: an excerpt of its output, in which {@code …} matches any text
 */
record ManualStep(String command, List<String> expectedLines) {

    private static final Pattern EXIT_CODE = Pattern.compile("# exit code (\\d+)$");

    ManualStep {
        expectedLines = List.copyOf(expectedLines);
    }

    int exitCode() {
        Matcher comment = EXIT_CODE.matcher(command);
        return comment.find() ? Integer.parseInt(comment.group(1)) : 0;
    }

    /** Asserts that the output contains all expected lines, in order. */
    void assertOutput(String output) {
        Iterator<String> printed = output.lines().map(ManualStep::masked).iterator();
        for (String line : expectedLines) {
            Pattern expected = Pattern.compile(Pattern.quote(masked(line)).replace("…", "\\E.*\\Q"));
            boolean found = false;
            while (!found && printed.hasNext()) {
                found = expected.matcher(printed.next()).matches();
            }
            assertThat(found).as("the page shows \"%s\" of%n$ %s%n%s", line, command, output).isTrue();
        }
    }

    /** Masks values that differ between runs: ids, nodes, ages, and the column widths that depend on them. */
    private static String masked(String line) {
        return line.strip().replaceAll("\\s+", " ")
                .replaceAll("(\\d+ \\w+|[Aa]bout a minute|[Ll]ess than a second) ago", "AGE")
                .replaceAll("\\b([0-9a-z]{25}|[0-9a-z]{12})\\b", "ID")
                .replaceAll("\\b[am]\\d\\b", "NODE");
    }
}
