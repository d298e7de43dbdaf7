package dev.mure.agent.network;

import java.util.HexFormat;
import java.util.Optional;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicLong;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * An empty chain whose name identifies one installation of a table by this process. The kernel's events do not say who
 * has replaced a table, but a ruleset that was saved and loaded again has an old stamp.
 */
record TableStamp(long number) {

    private static final String PREFIX =
            "installed_" + HexFormat.of().toHexDigits(ThreadLocalRandom.current().nextInt()) + '_';
    private static final Pattern OWN_CHAIN = Pattern.compile(PREFIX + "([0-9]{1,18})");
    private static final AtomicLong LAST_NUMBER = new AtomicLong();

    static TableStamp next() {
        return new TableStamp(LAST_NUMBER.incrementAndGet());
    }

    /** Returns empty unless the chain is a stamp of this process. */
    static Optional<TableStamp> ofChain(String name) {
        return Optional.of(OWN_CHAIN.matcher(name)).filter(Matcher::matches)
                .map(match -> new TableStamp(Long.parseLong(match.group(1))));
    }

    String chain() {
        return PREFIX + number;
    }

    /** Returns the command of {@code nft} that stamps a table. */
    String addTo(String family, String table) {
        return "add chain " + family + ' ' + table + ' ' + chain() + '\n';
    }
}
