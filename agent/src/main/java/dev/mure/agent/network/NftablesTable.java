package dev.mure.agent.network;

import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Manages Mure's nftables table, and the rules in other firewalls that it needs to take effect. */
final class NftablesTable {

    private static final Logger log = LoggerFactory.getLogger(NftablesTable.class);

    private static final Pattern TARGETS = Pattern.compile("(?m)^\\s*dnat to .*$");
    private static final Pattern ADDRESS = Pattern.compile("[0-9]+(?:\\.[0-9]+){3}");

    private final CommandRunner commands;
    private final List<MarkRule> markRules;
    private final InputChains inputChains;
    private final FirewalldZone zone;
    private boolean matchesSockets = true;
    private Optional<DataPath> applied = Optional.empty();
    /** Removed targets whose conntrack entries have not been deleted yet. */
    private final Set<String> staleTargets = new HashSet<>();

    /**
     * @param device the mesh interface
     */
    NftablesTable(CommandRunner commands, String device) {
        this.commands = commands;
        this.markRules =
                List.of(new MarkRule(commands, MarkRule.DOCKER_USER), new MarkRule(commands, MarkRule.INPUT));
        this.inputChains = new InputChains(commands);
        this.zone = new FirewalldZone(commands, List.of(device, HairpinLink.DEVICE));
    }

    /** Installs the table if it is missing or outdated, and restores the rules in other firewalls. */
    void reconcile(DataPath path) throws IOException, InterruptedException {
        boolean installed = isInstalled();
        if (installed && applied.isEmpty()) {
            staleTargets.addAll(installedTargets());
        }
        if (!installed || !applied.map(DataPath::firewall).equals(Optional.of(path.firewall()))) {
            replace(path);
        }
        for (MarkRule rule : markRules) {
            rule.ensure();
        }
        inputChains.addAcceptRules();
        zone.addInterfaces();
    }

    /** Replaces the whole table, and deletes the conntrack entries of targets that are no longer in it. */
    void replace(DataPath path) throws IOException, InterruptedException {
        applied.ifPresent(previous -> staleTargets.addAll(previous.targets()));
        install(path.firewall());
        applied = Optional.of(path);
        staleTargets.removeAll(path.targets());
        for (String address : List.copyOf(staleTargets)) {
            deleteFlows(address);
            staleTargets.remove(address);
        }
    }

    /** Networks must keep working on a kernel that cannot match sockets. */
    private void install(String table) throws IOException, InterruptedException {
        if (matchesSockets) {
            try {
                String _ = commands.run(table + OverlayFirewall.SOCKET_RULES, List.of("nft", "-f", "-"));
                return;
            } catch (IOException e) {
                log.debug("Installing the table without the rules that match sockets", e);
            }
        }
        String _ = commands.run(table, List.of("nft", "-f", "-"));
        matchesSockets = false;
    }

    /** True if the table exists. A firewall reload flushes all tables. */
    private boolean isInstalled() throws IOException, InterruptedException {
        return commands.run("nft", "list", "tables", "ip").lines()
                .anyMatch(("table ip " + OverlayFirewall.TABLE)::equals);
    }

    /** Returns the targets in the installed table, which an earlier agent created. */
    private Set<String> installedTargets() throws IOException, InterruptedException {
        return TARGETS.matcher(commands.run("nft", "list", "table", "ip", OverlayFirewall.TABLE))
                .results()
                .flatMap(line -> ADDRESS.matcher(line.group()).results())
                .map(MatchResult::group)
                .collect(Collectors.toSet());
    }

    /**
     * Deletes the flows to an address. Otherwise a UDP flow would stick to it for as long as datagrams arrive, and so
     * would a TCP connection attempt that is retried from the same port.
     */
    private void deleteFlows(String address) throws IOException, InterruptedException {
        if (commands.isInstalled("conntrack")) {
            deleteFlows(commands, "-p", "udp", "-r", address);
            deleteFlows(commands, "-p", "tcp", "--state", "SYN_SENT", "-r", address);
        }
    }

    /** Deletes the conntrack entries that match the filter, if there are any. */
    static void deleteFlows(CommandRunner commands, String... filter) throws IOException, InterruptedException {
        List<String> command = new ArrayList<>(List.of("conntrack", "-D"));
        command.addAll(List.of(filter));
        try {
            String _ = commands.run("", command);
        } catch (IOException e) {
            if (!String.valueOf(e.getMessage()).contains(" 0 flow entries")) {
                throw e;
            }
        }
    }

    /** Redirects DNS queries to other nodes when the agent exits. Everything else keeps working. */
    void failOverDns() throws IOException, InterruptedException {
        if (applied.isPresent()) {
            String _ = commands.run(OverlayFirewall.DNS_FAILOVER_RULES, List.of("nft", "-f", "-"));
            applied = Optional.empty();
        }
    }

    void clear() throws IOException, InterruptedException {
        if (isInstalled()) {
            String _ = commands.run("nft", "delete", "table", "ip", OverlayFirewall.TABLE);
        }
        applied = Optional.empty();
        for (MarkRule rule : markRules) {
            rule.remove();
        }
        inputChains.removeAcceptRules();
        zone.removeInterfaces();
    }
}
