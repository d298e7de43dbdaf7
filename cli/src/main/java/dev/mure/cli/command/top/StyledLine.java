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
    enum Look {
        PLAIN(""), STRONG("1"), FAINT("2"), GOOD("32"), OLD("2;32"), WAITS("33"), BAD("31");

        private final String code;

        Look(String code) {
            this.code = code;
        }
    }

    private record Span(String text, Look look) {}

    private final List<Span> spans;

    private StyledLine(List<Span> spans) {
        this.spans = spans;
    }

    static StyledLine of(String text) {
        return of(text, Look.PLAIN);
    }

    static StyledLine of(String text, Look look) {
        return EMPTY.plus(text, look);
    }

    /** Wraps text to the width, at spaces where possible. Leading spaces are repeated on each line. */
    static List<StyledLine> wrapped(String text, Look look, int width) {
        String rest = harmless(text).stripTrailing();
        int indent = Math.clamp(width / 2, 0, rest.length() - rest.stripLeading().length());
        int room = Math.max(2, width - indent);
        List<StyledLine> lines = new ArrayList<>();
        for (rest = rest.stripLeading(); !rest.isEmpty();) {
            int end = fitting(rest, room);
            int blank = end == rest.length() ? -1 : rest.lastIndexOf(' ', end);
            end = blank > 0 ? blank : end;
            lines.add(of(" ".repeat(indent) + rest.substring(0, end), look));
            rest = rest.substring(end).stripLeading();
        }
        return lines;
    }

    StyledLine plus(String text) {
        return plus(text, Look.PLAIN);
    }

    StyledLine plus(String text, Look look) {
        return text.isEmpty() ? this : plus(new StyledLine(List.of(new Span(harmless(text), look))));
    }

    StyledLine plus(StyledLine more) {
        return new StyledLine(Stream.concat(spans.stream(), more.spans.stream()).toList());
    }

    /** Returns this line padded or truncated to exactly the given width. */
    StyledLine fit(int width) {
        StyledLine cut = cut(width);
        return cut.plus(" ".repeat(Math.max(0, width - cut.width())));
    }

    /** Returns this line right-aligned in at least the given width. */
    StyledLine right(int width) {
        return of(" ".repeat(Math.max(0, width - width()))).plus(this);
    }

    /** Returns this line truncated to at most the given width. */
    StyledLine cut(int width) {
        if (width() <= width) {
            return this;
        }
        StyledLine kept = EMPTY;
        for (Span span : spans) {
            int end = fitting(span.text(), width - 1 - kept.width());
            kept = kept.plus(span.text().substring(0, end), span.look());
            if (end < span.text().length()) {
                return width < 1 ? EMPTY : kept.plus(span.text().isBlank() ? "" : "…", span.look());
            }
        }
        return kept;
    }

    /** Returns this line with its green spans dimmed, for data that may be stale. */
    StyledLine paled() {
        return new StyledLine(spans.stream()
                .map(span -> span.look() == Look.GOOD || span.look() == Look.OLD
                        ? new Span(span.text(), Look.FAINT)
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
                .map(span -> coloured && span.look() != Look.PLAIN
                        ? "\033[" + span.look().code + 'm' + span.text() + "\033[m"
                        : span.text())
                .collect(Collectors.joining())
                .stripTrailing();
    }

    /** Returns the number of leading chars of the text that fit into the width. */
    private static int fitting(String text, int width) {
        int end = 0;
        for (int left = width; end < text.length(); end = text.offsetByCodePoints(end, 1)) {
            left -= columns(text.codePointAt(end));
            if (left < 0) {
                break;
            }
        }
        return end;
    }

    /** Replaces control characters, including marks that change the text direction. */
    private static String harmless(String text) {
        StringBuilder kept = new StringBuilder(text.length());
        text.codePoints().forEach(character -> kept.appendCodePoint(switch (Character.getType(character)) {
            case Character.CONTROL -> Character.isWhitespace(character) ? ' ' : '?';
            case Character.LINE_SEPARATOR, Character.PARAGRAPH_SEPARATOR -> ' ';
            case Character.FORMAT, Character.SURROGATE -> '?';
            default -> character;
        }));
        return kept.toString();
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
