package dev.mure.cli.command.top;

import java.util.ArrayList;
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

    /** Wraps text to the width, at spaces where possible. Leading spaces are repeated on each line. */
    static List<StyledLine> wrap(String text, Style style, int width) {
        String rest = sanitize(text).stripTrailing();
        int indent = Math.clamp(width / 2, 0, rest.length() - rest.stripLeading().length());
        int available = Math.max(2, width - indent);
        List<StyledLine> lines = new ArrayList<>();
        for (rest = rest.stripLeading(); !rest.isEmpty();) {
            int end = fittingLength(rest, available);
            int space = end == rest.length() ? -1 : rest.lastIndexOf(' ', end);
            end = space > 0 ? space : end;
            lines.add(of(" ".repeat(indent) + rest.substring(0, end), style));
            rest = rest.substring(end).stripLeading();
        }
        return lines;
    }

    StyledLine plus(String text) {
        return plus(text, Style.PLAIN);
    }

    StyledLine plus(String text, Style style) {
        return text.isEmpty() ? this : plus(new StyledLine(List.of(new Span(sanitize(text), style))));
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
            int end = fittingLength(span.text(), width - 1 - result.width());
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
        return spans.stream().flatMapToInt(span -> span.text().codePoints()).map(StyledLine::columns).sum();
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

    /** Returns the number of leading chars of the text that fit into the width. */
    private static int fittingLength(String text, int width) {
        int end = 0;
        for (int remaining = width; end < text.length(); end = text.offsetByCodePoints(end, 1)) {
            remaining -= columns(text.codePointAt(end));
            if (remaining < 0) {
                break;
            }
        }
        return end;
    }

    /** Replaces control characters, including marks that change the text direction. */
    private static String sanitize(String text) {
        StringBuilder result = new StringBuilder(text.length());
        text.codePoints().forEach(character -> result.appendCodePoint(switch (Character.getType(character)) {
            case Character.CONTROL -> Character.isWhitespace(character) ? ' ' : '?';
            case Character.LINE_SEPARATOR, Character.PARAGRAPH_SEPARATOR -> ' ';
            case Character.FORMAT, Character.SURROGATE -> '?';
            default -> character;
        }));
        return result.toString();
    }

    private static int columns(int character) {
        int type = Character.getType(character);
        if (type == Character.NON_SPACING_MARK || type == Character.ENCLOSING_MARK) {
            return 0;
        }
        boolean wide = character >= 0x1100 && (Character.isIdeographic(character)
                || Character.isEmojiPresentation(character)
                || (character >= 0x3000 && character <= 0x33ff) // Kana and CJK punctuation.
                || (character >= 0xac00 && character <= 0xd7a3) // Hangul.
                || (character >= 0xff01 && character <= 0xff60)); // Full-width forms.
        return wide ? 2 : 1;
    }
}
