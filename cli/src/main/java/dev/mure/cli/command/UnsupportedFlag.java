package dev.mure.cli.command;

import dev.mure.cli.process.CliUsageException;
import java.util.List;

/**
 * A Docker flag that Mure does not support. Scripts may still pass it with Docker's default value, which has no effect.
 *
 * @param accepted the values that have no effect
 * @param reason the reason why other values are not supported
 */
public record UnsupportedFlag(String name, boolean takesValue, List<String> accepted, String reason) {

    /** Adds the flag to a command, hidden from help. */
    public void declare(FlagSpecs specs) {
        specs.hidden(name, takesValue);
    }

    /** Rejects the flag with the reason, unless its value is one of the accepted ones. */
    public void check(Flags flags) {
        if (flags.has(name)) {
            String value = takesValue ? String.valueOf(flags.value(name)) : String.valueOf(flags.isSet(name));
            if (!accepted.contains(value)) {
                throw new CliUsageException(
                        name + (value.equals("true") ? "" : " " + value) + " is not supported: " + reason);
            }
        }
    }
}
