package dev.mure.compose.yaml;

/**
 * Limits the expanded size of compose files. Aliases, variables, port ranges, {@code extends} and {@code include} can
 * all amplify a small input.
 */
public final class ExpansionBudget {
    public static final int MAX_FILE_BYTES = 8 << 20;
    static final int MAX_DEPTH = 50;
    static final int MAX_VALUES = 200_000;
    private static final int MAX_CHARACTERS = 32 << 20;

    private long values;
    private long characters;

    public void charge(SourceLocation location, int moreValues, int moreCharacters) {
        values += moreValues;
        characters += moreCharacters;
        if (values > MAX_VALUES || characters > MAX_CHARACTERS) {
            throw limitExceeded(location);
        }
    }

    /** Charges for one more use of the value, including its children. */
    public YamlValue charge(YamlValue value) {
        charge(value.location(), 1, value.location().key().length() + (value.isScalar() ? value.text().length() : 0));
        value.children().forEach(this::charge);
        return value;
    }

    static ComposeException limitExceeded(SourceLocation location) {
        return location.error("when expanded, the files have more than " + MAX_VALUES + " values or "
                + (MAX_CHARACTERS >> 20) + " MiB: split the stack").asFatal();
    }

    public static void checkDepth(SourceLocation location, int depth) {
        if (depth > MAX_DEPTH) {
            throw new SourceLocation(location.file(), location.line())
                    .error("nested more than " + MAX_DEPTH + " levels deep: reduce the nesting").asFatal();
        }
    }
}
