package dev.mure.cli.command.top;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** A line for a terminal. All text gets there through it, and loses what a terminal would take for an order. Immutable. */
final class StyledLine {

    static final StyledLine EMPTY = new StyledLine(List.of());

    /** Colour means state. They are the terminal's own, so they suit its background. */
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

    /** In lines of that width, broken between words where there are any; what begins with blanks keeps them in each. */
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

    /** Of exactly that width. */
    StyledLine fit(int width) {
        StyledLine cut = cut(width);
        return cut.plus(" ".repeat(Math.max(0, width - cut.width())));
    }

    /** Of that width at least, and ending at its right. */
    StyledLine right(int width) {
        return of(" ".repeat(Math.max(0, width - width()))).plus(this);
    }

    /** Of that width at most. */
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

    /** The same without colours, for what may not be true any more. */
    StyledLine paled() {
        return new StyledLine(spans.stream()
                .map(span -> span.look() == Look.GOOD || span.look() == Look.OLD
                        ? new Span(span.text(), Look.FAINT)
                        : span)
                .toList());
    }

    /** In columns of a terminal. */
    int width() {
        return spans.stream().flatMapToInt(span -> span.text().codePoints()).map(StyledLine::columns).sum();
    }

    /** What is written to show it. */
    String print(boolean coloured) {
        return spans.stream()
                .map(span -> coloured && span.look() != Look.PLAIN
                        ? "\033[" + span.look().code + 'm' + span.text() + "\033[m"
                        : span.text())
                .collect(Collectors.joining())
                .stripTrailing();
    }

    /** How many chars of it fit into so many columns. */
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

    /** Marks that turn the direction of writing are orders too. */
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
                || (character >= 0x3000 && character <= 0x33ff) // Kana, and the punctuation beside it.
                || (character >= 0xac00 && character <= 0xd7a3) // Hangul.
                || (character >= 0xff01 && character <= 0xff60)); // Letters of full width.
        return wide ? 2 : 1;
    }
}
