package dev.mure.cli.format;

import java.util.ArrayList;
import java.util.List;

/** Measures and wraps text in terminal columns, of which a character may take two. */
public final class TerminalText {

    private TerminalText() {}

    public static int width(String text) {
        return text.codePoints().map(TerminalText::columns).sum();
    }

    /** Wraps text to the width, at spaces where possible. Leading spaces are repeated on each line. */
    public static List<String> wrap(String text, int width) {
        String rest = sanitize(text).stripTrailing();
        int indent = Math.clamp(width / 2, 0, rest.length() - rest.stripLeading().length());
        int available = Math.max(2, width - indent);
        List<String> lines = new ArrayList<>();
        for (rest = rest.stripLeading(); !rest.isEmpty();) {
            int end = fittingLength(rest, available);
            int space = end == rest.length() ? -1 : rest.lastIndexOf(' ', end);
            end = space > 0 ? space : end;
            lines.add(" ".repeat(indent) + rest.substring(0, end));
            rest = rest.substring(end).stripLeading();
        }
        return lines;
    }

    /** Returns the number of leading chars of the text that fit into the width. */
    public static int fittingLength(String text, int width) {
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
    public static String sanitize(String text) {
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
