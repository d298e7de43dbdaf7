package dev.mure.cli.command.top;

import java.util.List;
import java.util.Optional;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/**
 * A key press.
 *
 * @param text the typed character; empty unless the kind is {@link Kind#TEXT}
 */
record KeyPress(Kind kind, String text) {

    enum Kind {
        TEXT, UP, DOWN, PAGE_UP, PAGE_DOWN, HOME, END, OPEN, BACK, TAB, ERASE, REDRAW, INTERRUPT
    }

    /** Matches an escape sequence, or else one character. */
    private static final Pattern KEY_SEQUENCE =
            Pattern.compile("\033\\[[0-?]*+[ -/]*+[@-~]?|\033O[A-Z]|.", Pattern.DOTALL);

    /** Parses terminal input into key presses, skipping unbound control keys and sequences. */
    static List<KeyPress> parse(String input) {
        return KEY_SEQUENCE.matcher(input).results().map(MatchResult::group).map(KeyPress::of).flatMap(Optional::stream)
                .toList();
    }

    private static Optional<KeyPress> of(String input) {
        Kind kind = switch (input) {
            case "\033[A", "\033OA" -> Kind.UP;
            case "\033[B", "\033OB" -> Kind.DOWN;
            case "\033[5~" -> Kind.PAGE_UP;
            case "\033[6~" -> Kind.PAGE_DOWN;
            case "\033[H", "\033OH", "\033[1~", "\033[7~" -> Kind.HOME;
            case "\033[F", "\033OF", "\033[4~", "\033[8~" -> Kind.END;
            case "\r", "\n", "\033[C", "\033OC" -> Kind.OPEN;
            case "\033", "\033[D", "\033OD" -> Kind.BACK;
            case "\t" -> Kind.TAB;
            case "\177", "\b" -> Kind.ERASE;
            case "\f" -> Kind.REDRAW;
            case "\003", "\004", "\034" -> Kind.INTERRUPT;
            default -> Kind.TEXT;
        };
        if (kind != Kind.TEXT) {
            return Optional.of(new KeyPress(kind, ""));
        }
        return Character.isISOControl(input.charAt(0)) ? Optional.empty() : Optional.of(new KeyPress(kind, input));
    }

    /** Returns the command bound to this key outside text entry. */
    Kind command() {
        return switch (text) {
            case "k" -> Kind.UP;
            case "j" -> Kind.DOWN;
            case " " -> Kind.PAGE_DOWN;
            case "g" -> Kind.HOME;
            case "G" -> Kind.END;
            case "n" -> Kind.TAB;
            case "q" -> Kind.INTERRUPT;
            default -> kind;
        };
    }
}
