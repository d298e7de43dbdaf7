package dev.mure.cli.command.top;

import dev.mure.cli.format.TerminalText;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * An immutable line of styled text. All text reaches the terminal through this class, which strips control characters.
 */
final class StyledLine {

    static final StyledLine EMPTY = new StyledLine(List.of());

    /** Colours indicate state. They come from the terminal's own palette, so that they suit its background. */
    enum Style {
        PLAIN(""), BOLD("1"), DIM("2"), OK("32"), OUTDATED("2;32"), WARNING("33"), ERROR("31");

        private final String code;

        Style(String code) {
            this.code = code;
        }
    }

    private record Span(String text, Style style) {}

    private final List<Span> spans;

    private StyledLine(List<Span> spans) {
        this.spans = spans;
    }

    static StyledLine of(String text) {
        return of(text, Style.PLAIN);
    }

    static StyledLine of(String text, Style style) {
        return EMPTY.plus(text, style);
    }

    static List<StyledLine> wrap(String text, Style style, int width) {
        return TerminalText.wrap(text, width).stream().map(line -> of(line, style)).toList();
    }

    StyledLine plus(String text) {
        return plus(text, Style.PLAIN);
    }

    StyledLine plus(String text, Style style) {
        return text.isEmpty() ? this : plus(new StyledLine(List.of(new Span(TerminalText.sanitize(text), style))));
    }

    StyledLine plus(StyledLine other) {
        return new StyledLine(Stream.concat(spans.stream(), other.spans.stream()).toList());
    }

    /** Returns this line padded or truncated to exactly the given width. */
    StyledLine fit(int width) {
        StyledLine truncated = truncate(width);
        return truncated.plus(" ".repeat(Math.max(0, width - truncated.width())));
    }

    /** Returns this line right-aligned in at least the given width. */
    StyledLine alignRight(int width) {
        return of(" ".repeat(Math.max(0, width - width()))).plus(this);
    }

    /** Returns this line truncated to at most the given width. */
    StyledLine truncate(int width) {
        if (width() <= width) {
            return this;
        }
        StyledLine result = EMPTY;
        for (Span span : spans) {
            int end = TerminalText.fittingLength(span.text(), width - 1 - result.width());
            result = result.plus(span.text().substring(0, end), span.style());
            if (end < span.text().length()) {
                return width < 1 ? EMPTY : result.plus(span.text().isBlank() ? "" : "…", span.style());
            }
        }
        return result;
    }

    /** Returns this line with its green spans dimmed, for data that may be stale. */
    StyledLine dimmed() {
        return new StyledLine(spans.stream()
                .map(span -> span.style() == Style.OK || span.style() == Style.OUTDATED
                        ? new Span(span.text(), Style.DIM)
                        : span)
                .toList());
    }

    /** Returns the width in terminal columns. */
    int width() {
        return spans.stream().mapToInt(span -> TerminalText.width(span.text())).sum();
    }

    /** Returns the string to write to the terminal. */
    String print(boolean coloured) {
        return spans.stream()
                .map(span -> coloured && span.style() != Style.PLAIN
                        ? "\033[" + span.style().code + 'm' + span.text() + "\033[m"
                        : span.text())
                .collect(Collectors.joining())
                .stripTrailing();
    }
}
