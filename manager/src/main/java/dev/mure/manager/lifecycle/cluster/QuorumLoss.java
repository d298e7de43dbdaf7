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
    record Silent(String name, String address, Instant since) {}

    private static final DateTimeFormatter TODAY = DateTimeFormatter.ofPattern("HH:mm:ss", Locale.ROOT);
    private static final DateTimeFormatter EARLIER = DateTimeFormatter.ofPattern("yyyy-MM-dd HH:mm:ss", Locale.ROOT);

    private static final String WHAT_TO_DO =
            "more than half must be online: start them again, or, only if they are gone for good,"
                    + " make a new cluster of one that is left with 'mure manager recover'";

    private QuorumLoss() {}

    /**
     * Returns a message that names the unreachable managers, if the remaining ones are not a quorum.
     *
     * @param voters the number of voting managers
     * @param unreachable the voters that do not respond
     * @param zone the time zone of the message; the date is shown only if it differs from that of {@code now}
     */
    static Optional<String> of(int voters, Collection<Silent> silent, Instant now, ZoneId zone) {
        if (voters - silent.size() > voters / 2) {
            return Optional.empty();
        }
        String names = silent.stream().map(one -> named(one, now, zone)).sorted().collect(Collectors.joining(", "));
        return Optional.of(silent.size() + " of " + voters + (silent.size() == 1 ? " managers is" : " managers are")
                + " unreachable: " + names + "; " + WHAT_TO_DO);
    }

    /** Returns the number of managers that must be online. */
    static int needed(int voters) {
        return voters / 2 + 1;
    }

    private static String named(Silent silent, Instant now, ZoneId zone) {
        boolean today = silent.since.atZone(zone).toLocalDate().equals(now.atZone(zone).toLocalDate());
        return silent.name + " (" + silent.address + ") since "
                + (today ? TODAY : EARLIER).format(silent.since.atZone(zone));
    }
}
