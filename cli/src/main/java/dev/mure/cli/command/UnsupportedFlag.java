package dev.mure.cli.command;

import dev.mure.cli.process.UsageErrors;
import java.util.List;

/**
 * A flag of Docker's that can't be had. Scripts may give it with Docker's default, which changes nothing.
 *
 * @param accepted values that change nothing
 * @param reason why another one can't be had
 */
public record UnsupportedFlag(String name, boolean takesValue, List<String> accepted, String reason) {

    /** Adds it to a command, whose help does not name it. */
    public void declare(FlagSpecs specs) {
        specs.unlisted(name, takesValue);
    }

    /** Refuses it with the reason if it is to change something. */
    public void check(Flags flags) {
        if (flags.has(name)) {
            String value = takesValue ? String.valueOf(flags.value(name)) : String.valueOf(flags.isSet(name));
            if (!accepted.contains(value)) {
                throw new UsageErrors(name + (value.equals("true") ? "" : " " + value) + " is not supported: " + reason);
            }
        }
    }
}
