package dev.mure.manager.lifecycle.cluster;

import java.time.Instant;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.Collection;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Collectors;

/** Detects that too few managers are reachable to elect a leader, and formats the error message. */
final class QuorumLoss {

    /**
     * An unreachable manager.
     *
     * @param address HOST:PORT
     * @param since the wall-clock time of its last response, or of the first probe
     */
    record UnreachableManager(String name, String address, Instant since) {}

    private static final DateTimeFormatter TIME_FORMAT = DateTimeFormatter.ofPattern("HH:mm:ss", Locale.ROOT);
    private static final DateTimeFormatter DATE_TIME_FORMAT =
            DateTimeFormatter.ofPattern("yyyy-MM-dd HH:mm:ss", Locale.ROOT);

    private static final String ADVICE =
            "more than half must be online: start them again, or, only if they are gone for good, recover the"
                    + " cluster from a remaining one with 'mure manager recover'";

    private QuorumLoss() {}

    /**
     * Returns a message that names the unreachable managers, if the remaining ones are not a quorum.
     *
     * @param voters the number of voting managers
     * @param unreachable the voters that do not respond
     * @param zone the time zone of the message; the date is shown only if it differs from that of {@code now}
     */
    static Optional<String> of(int voters, Collection<UnreachableManager> unreachable, Instant now, ZoneId zone) {
        if (voters - unreachable.size() > voters / 2) {
            return Optional.empty();
        }
        String names = unreachable.stream().map(manager -> format(manager, now, zone)).sorted()
                .collect(Collectors.joining(", "));
        return Optional
                .of(unreachable.size() + " of " + voters + (unreachable.size() == 1 ? " managers is" : " managers are")
                        + " unreachable: " + names + "; " + ADVICE);
    }

    /** Returns the number of managers that must be online. */
    static int quorumSize(int voters) {
        return voters / 2 + 1;
    }

    private static String format(UnreachableManager unreachable, Instant now, ZoneId zone) {
        boolean today = unreachable.since.atZone(zone).toLocalDate().equals(now.atZone(zone).toLocalDate());
        return unreachable.name + " (" + unreachable.address + ") since "
                + (today ? TIME_FORMAT : DATE_TIME_FORMAT).format(unreachable.since.atZone(zone));
    }
}
