package dev.mure.cli.command.service.flags;

import dev.mure.cli.command.Flags;
import dev.mure.v1.FileTarget;

/**
 * A value of {@code --secret} or {@code --config}: a name, or Docker's {@code source=…,target=…,uid=…,gid=…,mode=…}.
 * The managers fill in defaults for omitted fields.
 *
 * @param env the environment variable; empty if there is none
 */
record FileOption(String source, FileTarget target, String env) {
    private static final String EXPECTED = "a name, or source=NAME with any of target=FILE, uid=N, gid=N, mode=0400";

    /**
     * Parses a flag value.
     *
     * @param allowsEnv true if the {@code env} field is allowed
     */
    static FileOption parse(String flag, String text, boolean allowsEnv) {
        if (text.indexOf('=') < 0 && text.indexOf(',') < 0 && !text.isBlank()) {
            return new FileOption(text.strip(), FileTarget.getDefaultInstance(), "");
        }
        String expected = allowsEnv ? EXPECTED + ", env=VARIABLE" : EXPECTED;
        FileTarget.Builder target = FileTarget.newBuilder();
        String source = "";
        String env = "";
        for (String field : text.split(",", -1)) {
            int equals = field.indexOf('=');
            String value = field.substring(equals + 1).strip();
            if (equals < 0 || value.isEmpty()) {
                throw Flags.invalid(flag, text, expected);
            }
            switch (field.substring(0, equals).strip()) {
                case "source", "src" -> source = value;
                case "target" -> target.setName(value);
                case "uid" -> target.setUid(value);
                case "gid" -> target.setGid(value);
                case "mode" -> target.setMode(parseMode(flag, text, value));
                case "env" -> {
                    if (!allowsEnv) {
                        throw Flags.invalid(flag, text, expected);
                    }
                    env = value;
                }
                default -> throw Flags.invalid(flag, text, expected);
            }
        }
        if (source.isEmpty()) {
            throw Flags.invalid(flag, text, expected);
        }
        return new FileOption(source, target.build(), env);
    }

    /** Parses a file mode, always as octal, because a decimal mode is never intended. */
    private static int parseMode(String flag, String text, String value) {
        try {
            int mode = Integer.parseInt(value, 8);
            if (mode >= 0 && mode <= 0777) {
                return mode;
            }
        } catch (NumberFormatException e) {
            throw Flags.invalid(flag, text, "an octal mode of at most 0777, for example 0400");
        }
        throw Flags.invalid(flag, text, "an octal mode of at most 0777, for example 0400");
    }
}
