package dev.mure.agent.runtime.docker;

import dev.mure.agent.runtime.StopSignal.Disposition;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Interprets the signal masks in {@code /proc/PID/status}. */
final class SignalMasks {

    /** The number for a name that is no signal's. */
    static final int UNKNOWN = 0;

    /** The signals from 1 to 31, on amd64 and arm64. */
    private static final List<String> NAMES = List.of("HUP", "INT", "QUIT", "ILL", "TRAP", "ABRT", "BUS", "FPE", "KILL",
            "USR1", "SEGV", "USR2", "PIPE", "ALRM", "TERM", "STKFLT", "CHLD", "CONT", "STOP", "TSTP", "TTIN", "TTOU",
            "URG", "XCPU", "XFSZ", "VTALRM", "PROF", "WINCH", "IO", "PWR", "SYS");
    private static final Map<String, String> ALIASES = Map.of("IOT", "ABRT", "CLD", "CHLD", "POLL", "IO");
    private static final int RTMIN = 34;
    private static final int RTMAX = 64;
    private static final Pattern REAL_TIME = Pattern.compile("RT(MIN|MAX)([+-][0-9]{1,2})?");
    private static final Pattern PROCESS_1 = Pattern.compile("(?m)^NSpid:.*\t1$");
    private static final Pattern MASKS =
            Pattern.compile("(?ms)^SigBlk:\t(\\p{XDigit}{16})$.*^SigCgt:\t(\\p{XDigit}{16})$");

    private SignalMasks() {}

    /**
     * @param signal a name or a number, as the engine accepts it
     */
    static Disposition disposition(String status, String signal) {
        int number = number(signal);
        Matcher masks = MASKS.matcher(status);
        if (number < 1 || number > RTMAX || !masks.find()) {
            return Disposition.OTHER;
        }
        if (contains(masks.group(2), number)) {
            return Disposition.CAUGHT;
        }
        return PROCESS_1.matcher(status).find() && !contains(masks.group(1), number)
                ? Disposition.DROPPED
                : Disposition.OTHER;
    }

    private static boolean contains(String mask, int number) {
        return (Long.parseUnsignedLong(mask, 16) & (1L << (number - 1))) != 0;
    }

    /** Returns the number of a signal that is given as the engine accepts it, or {@link #UNKNOWN}. */
    static int number(String signal) {
        if (signal.matches("[0-9]{1,2}")) {
            return Integer.parseInt(signal);
        }
        String name = signal.toUpperCase(Locale.ROOT).replaceFirst("^SIG", "");
        Matcher realTime = REAL_TIME.matcher(name);
        if (realTime.matches()) {
            int offset = realTime.group(2) == null ? 0 : Integer.parseInt(realTime.group(2));
            return (realTime.group(1).equals("MIN") ? RTMIN : RTMAX) + offset;
        }
        return NAMES.indexOf(ALIASES.getOrDefault(name, name)) + 1;
    }
}
