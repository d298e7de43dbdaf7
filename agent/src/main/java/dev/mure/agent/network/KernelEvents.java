package dev.mure.agent.network;

import java.util.HashSet;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Tells from the lines of {@code nft monitor} and {@code ip monitor} whether anything needs repair. Not thread-safe. */
final class KernelEvents {

    private static final Pattern CHAIN = Pattern.compile("(add|create|delete) chain (\\S+ (\\S+)) .*");
    /** Mure has rules in input chains and in DOCKER-USER. The other chains of iptables change often, as with fail2ban. */
    private static final Pattern FOREIGN_RULE = Pattern.compile(
            "delete rule (\\S+ \\S+ ((?i:input)|DOCKER-USER)"
                    + "|(?!ip6? (filter|nat|mangle|raw) )\\S+ (?!mure(_ports)? )\\S+) .*");
    private static final Pattern OTHER_FAULT = Pattern.compile(String.join("|",
            "# ERROR.*", // Events were lost.
            "Deleted (\\d+: mure-|[0-9./]+ dev mure-|7373:).*", // A link, an address, a route or the rule.
            "\\d+: mure-\\S+: <(?![^>]*\\bUP\\b).*", // A link is down.
            "(Deleted )?\\d+: (?!mure-)\\S+ +inet .*", // The peers must learn the host's new address.
            "(Deleted )?(default|[0-9./]+) .*\\bdev (?!mure-).*", // A foreign route may capture traffic, or no longer.
            "(Deleted )?(?!7373:)\\d+:\\s+(not )?from .*", // So may a foreign rule.
            "inet all forwarding off.*"));

    /** The agent replaces a table by deleting and adding it in one transaction. */
    private final Set<String> deletedTables = new HashSet<>();
    private boolean changed;

    /** Returns true if the lines so far may call for a repair. */
    boolean add(String line) {
        Matcher chain = CHAIN.matcher(line);
        if (!chain.matches()) {
            changed |= FOREIGN_RULE.matcher(line).matches() || OTHER_FAULT.matcher(line).matches();
        } else if (!Set.of(OverlayFirewall.TABLE, PortFirewall.TABLE).contains(chain.group(3))) {
            changed = true;
        } else if (chain.group(1).equals("delete")) {
            deletedTables.add(chain.group(2));
        } else {
            deletedTables.remove(chain.group(2));
        }
        return changed || !deletedTables.isEmpty();
    }

    /** Returns true if the lines since the last call need a repair. */
    boolean take() {
        boolean needsRepair = changed || !deletedTables.isEmpty();
        changed = false;
        deletedTables.clear();
        return needsRepair;
    }
}
