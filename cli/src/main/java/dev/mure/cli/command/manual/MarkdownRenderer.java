package dev.mure.cli.command.manual;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Renders a manual page for a terminal. Markdown is nearly readable as it is, except for long lines, links and wide
 * tables. Commands are never wrapped, so that they can be copied.
 */
final class MarkdownRenderer {

    private static final Pattern ITEM = Pattern.compile(" *(?:-|[0-9]+\\.) +");
    private static final Pattern LINK = Pattern.compile("\\[([^\\]]+)]\\(([^) ]+)\\)");
    /** Matches a unit that is never wrapped; text between backticks counts as one unit. */
    private static final Pattern TOKEN = Pattern.compile("(?:`[^`]{0,60}`|\\S)++");
    private static final String INDENT = "    ";

    private final int width;
    private final UnaryOperator<String> linkResolver;
    private final StringBuilder text = new StringBuilder();
    private final StringBuilder paragraph = new StringBuilder();
    /** The indent or list marker before the first word of the current paragraph. */
    private String prefix = "";
    /** The column headings of the current table. */
    private List<String> columns = List.of();
    private boolean inCode;

    private MarkdownRenderer(int width, UnaryOperator<String> linkResolver) {
        this.width = width;
        this.linkResolver = linkResolver;
    }

    /**
     * Renders a page.
     *
     * @param linkResolver maps a link to another page to a reference that is usable at a terminal
     */
    static String render(String markdown, int width, UnaryOperator<String> linkResolver) {
        MarkdownRenderer page = new MarkdownRenderer(width, linkResolver);
        markdown.lines().forEach(page::renderLine);
        page.endParagraph();
        return page.text.toString().replaceAll("\n{3,}", "\n\n").stripTrailing() + "\n";
    }

    private void renderLine(String line) {
        String stripped = line.strip();
        if (stripped.startsWith("```")) {
            endParagraph();
            inCode = !inCode;
        } else if (inCode) {
            text.append(stripped.isEmpty() ? "" : INDENT + line).append('\n');
        } else if (stripped.startsWith("|")) {
            endParagraph();
            renderRow(stripped);
        } else {
            columns = List.of();
            renderProse(line, stripped);
        }
    }

    private void renderProse(String line, String stripped) {
        Matcher item = ITEM.matcher(line);
        if (stripped.isEmpty() || stripped.startsWith("<!--")) {
            endParagraph();
            text.append('\n');
        } else if (line.startsWith("#")) {
            endParagraph();
            String title = line.substring(line.indexOf(' ') + 1);
            text.append(line.startsWith("###") ? title : title.toUpperCase(Locale.ROOT)).append('\n');
        } else if (item.lookingAt()) {
            endParagraph();
            prefix = item.group();
            paragraph.append(line.substring(item.end()));
        } else {
            if (paragraph.isEmpty()) {
                prefix = " ".repeat(line.indexOf(stripped));
            }
            paragraph.append(' ').append(stripped);
        }
    }

    /** Renders a table row: the first cell, then the other cells below it with their column names. */
    private void renderRow(String line) {
        List<String> cells = new ArrayList<>(Stream.of(line.split("(?<!\\\\)\\|", -1))
                .map(cell -> cell.strip().replace("\\|", "|")).toList());
        cells.removeFirst();
        if (columns.isEmpty()) {
            columns = cells;
        } else if (!line.matches("[|: -]+")) {
            wrap("", "", cells.getFirst());
            // The count includes an empty cell after the last pipe.
            boolean labelCells = columns.size() > 3;
            for (int i = 1; i < Math.min(cells.size(), columns.size()); i++) {
                String name = labelCells && !columns.get(i).isEmpty() ? columns.get(i) + ": " : "";
                if (!cells.get(i).isEmpty()) {
                    wrap(INDENT, labelCells ? INDENT + "  " : INDENT, name + cells.get(i));
                }
            }
            text.append(labelCells ? "\n" : "");
        }
    }

    private void endParagraph() {
        wrap(prefix, " ".repeat(prefix.length()), paragraph.toString());
        paragraph.setLength(0);
    }

    private void wrap(String firstPrefix, String continuationPrefix, String markdown) {
        StringBuilder line = new StringBuilder();
        Matcher matcher = TOKEN.matcher(toPlainText(markdown));
        while (matcher.find()) {
            if (line.isEmpty()) {
                line.append(firstPrefix);
            } else if (line.length() + 1 + matcher.group().length() > width) {
                text.append(line).append('\n');
                line = new StringBuilder(continuationPrefix);
            } else {
                line.append(' ');
            }
            line.append(matcher.group());
        }
        text.append(line).append(line.isEmpty() ? "" : "\n");
    }

    private String toPlainText(String markdown) {
        return LINK.matcher(markdown.replace("**", "")).replaceAll(link -> {
            String target = link.group(2);
            return Matcher.quoteReplacement(target.startsWith("#")
                    ? '"' + link.group(1) + '"'
                    : link.group(1) + " (" + linkResolver.apply(target) + ")");
        });
    }
}
