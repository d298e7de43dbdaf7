package dev.mure.agent.network;

import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Tells from the lines of {@code nft monitor} and {@code ip monitor} whether anything needs repair. Not thread-safe. */
final class KernelEvents {

    private static final Pattern CHAIN = Pattern.compile("(add|create|delete) chain \\S+ (\\S+) (\\S+).*");
    private static final Pattern DELETED_RULE = Pattern.compile("delete rule \\S+ (\\S+) .*");
    private static final Set<String> OWN_TABLES = Set.of(OverlayFirewall.TABLE, PortFirewall.TABLE);
    /** Mure has rules in input chains and in DOCKER-USER. The other chains of iptables change often, as with fail2ban. */
    private static final Pattern FOREIGN_RULE = Pattern.compile(
            "delete rule (\\S+ \\S+ ((?i:input)|DOCKER-USER)"
                    + "|(?!ip6? (filter|nat|mangle|raw) )\\S+ \\S+) .*");
    private static final Pattern OTHER_FAULT = Pattern.compile(String.join("|",
            "# ERROR.*", // Events were lost.
            "Deleted (\\d+: mure-|[0-9./]+ dev mure-|7373:).*", // A link, an address, a route or the rule.
            "\\d+: mure-\\S+: <(?![^>]*\\bUP\\b).*", // A link is down.
            "(Deleted )?\\d+: (?!mure-)\\S+ +inet .*", // The peers must learn the host's new address.
            "(Deleted )?(default|[0-9./]+) .*\\bdev (?!mure-).*", // A foreign route may capture traffic, or no longer.
            "(Deleted )?(?!7373:)\\d+:\\s+(not )?from .*", // So may a foreign rule.
            "inet all forwarding off.*"));

    /** The agent's tables that have lost something, and those that the agent has installed, since {@link #take}. */
    private final Set<String> damagedTables = new HashSet<>();
    private final Set<String> installedTables = new HashSet<>();
    private final Map<String, Long> lastStamps = new HashMap<>();
    private boolean changed;

    /** Returns true if the lines so far may call for a repair. */
    boolean add(String line) {
        Matcher chain = CHAIN.matcher(line);
        Matcher rule = DELETED_RULE.matcher(line);
        if (chain.matches() && OWN_TABLES.contains(chain.group(2))) {
            onOwnChain(chain.group(1), chain.group(2), chain.group(3));
        } else if (rule.matches() && OWN_TABLES.contains(rule.group(1))) {
            damagedTables.add(rule.group(1));
        } else {
            changed |= chain.matches() || FOREIGN_RULE.matcher(line).matches() || OTHER_FAULT.matcher(line).matches();
        }
        return changed || !damagedTables.isEmpty() || !installedTables.isEmpty();
    }

    /** The agent replaces a table by deleting it, and adding it with a new stamp, in one transaction. */
    private void onOwnChain(String action, String table, String chain) {
        if (action.equals("delete")) {
            damagedTables.add(table);
            return;
        }
        TableStamp.ofChain(chain).ifPresent(stamp -> {
            if (stamp.number() > lastStamps.getOrDefault(table, 0L)) {
                lastStamps.put(table, stamp.number());
                installedTables.add(table);
            } else {
                changed = true;
            }
        });
    }

    /** Returns true if the lines since the last call need a repair. */
    boolean take() {
        boolean needsRepair = changed || !installedTables.containsAll(damagedTables);
        changed = false;
        damagedTables.clear();
        installedTables.clear();
        return needsRepair;
    }
}
