package dev.mure.it.manual;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A page of the manual, or some of its sections. Each line after a {@code $} prompt in a {@code console} block is a
 * command to run.
 */
record ManualPage(String text) {

    private static final Pattern SECTION_START = Pattern.compile("(?m)^(?=##+ )");
    private static final Pattern BLOCK = Pattern.compile("(?ms)^```console\n(.*?)^```$");
    /** Matches a command (a here-document, or a line with its continuation lines), followed by its expected output. */
    private static final Pattern STEP =
            Pattern.compile("(?m)^\\$ (.*<<'EOF'\n(?s:.*?)\nEOF|(?:.*\\\\\n)*.*)\n((?:(?!\\$ ).*\n)*)");

    static ManualPage of(String name) throws IOException {
        return new ManualPage(Files.readString(Path.of("../docs", name)));
    }

    /** Returns the page without the sections whose headings end with the suffix. */
    ManualPage without(String suffix) {
        return filterSections(heading -> !heading.endsWith(suffix));
    }

    /** Returns only the sections with the given heading. */
    ManualPage only(String heading) {
        return filterSections(line -> line.endsWith("# " + heading));
    }

    /** Returns each section, without the page's introduction. */
    List<ManualPage> sections() {
        List<ManualPage> sections = SECTION_START.splitAsStream(text).skip(1).map(ManualPage::new).toList();
        assertThat(sections).as("the page has sections").isNotEmpty();
        return sections;
    }

    private ManualPage filterSections(Predicate<String> heading) {
        List<String> sections = List.of(SECTION_START.split(text));
        List<String> selected =
                sections.stream().filter(section -> heading.test(section.lines().findFirst().orElse(""))).toList();
        assertThat(selected).as("the page has this section and at least one other").isNotEmpty()
                .hasSizeLessThan(sections.size());
        return new ManualPage(String.join("", selected));
    }

    List<ManualStep> steps() {
        List<ManualStep> steps = new ArrayList<>();
        for (Matcher block = BLOCK.matcher(text); block.find();) {
            for (Matcher step = STEP.matcher(block.group(1)); step.find();) {
                steps.add(
                        new ManualStep(step.group(1), step.group(2).lines().filter(line -> !line.isBlank()).toList()));
            }
        }
        assertThat(steps).as("a step for each prompt").isNotEmpty()
                .hasSize((int) text.lines().filter(line -> line.startsWith("$ ")).count());
        return steps;
    }
}
