package dev.mure.spec;

import static dev.mure.spec.SpecValidation.quote;

import java.util.OptionalLong;
import java.util.regex.Pattern;

/**
 * Normalizes and validates the uid and gid of a secret or config. A swarm reads them as signed 64-bit numbers, of which
 * the kernel uses the low 32 bits.
 */
final class FileOwners {

    static final String ROOT = "0";
    /** The kernel leaves the owner unchanged for this id, so the file still belongs to root. */
    private static final long UNCHANGED = 0xFFFF_FFFFL;
    private static final Pattern NUMBER = Pattern.compile("[+-]?[0-9]+");
    private static final Pattern PLAIN_NUMBER = Pattern.compile("[0-9]{1,10}");

    private FileOwners() {}

    /** Returns the id that the file gets. Text that is not a number is returned unchanged. */
    static String normalize(String id) {
        if (id.isEmpty()) {
            return ROOT;
        }
        OptionalLong number = parse(id);
        if (number.isEmpty()) {
            return id;
        }
        long effective = Integer.toUnsignedLong((int) number.getAsLong());
        if (effective == UNCHANGED) {
            return ROOT;
        }
        // Stored specs may have leading zeros, and removing them would replace the tasks.
        return effective == number.getAsLong() && PLAIN_NUMBER.matcher(id).matches() ? id : Long.toString(effective);
    }

    static void check(String kind, String id, ProblemCollector problems) {
        String range = "from 0 to " + (UNCHANGED - 1);
        if (!id.isEmpty() && problems.require(parse(id).isPresent(),
                kind + ' ' + quote(id) + " is not a number " + range)) {
            problems.warnIf(!normalize(id).equals(id),
                    kind + ' ' + quote(id) + " is applied as " + normalize(id) + ": use a number " + range);
        }
    }

    private static OptionalLong parse(String id) {
        try {
            // Long.parseLong alone would also accept the digits of other scripts.
            return NUMBER.matcher(id).matches() ? OptionalLong.of(Long.parseLong(id)) : OptionalLong.empty();
        } catch (NumberFormatException _) {
            return OptionalLong.empty();
        }
    }
}
