package dev.mure.agent.network;

import com.google.common.hash.HashCode;
import com.google.common.hash.Hashing;
import dev.mure.node.NodeAddress;
import dev.mure.node.firewall.NftListing;
import dev.mure.node.firewall.NftListing.Chain;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Manages Mure's nftables table, and the rules in other firewalls that it needs to take effect. */
final class NftablesTable {

    private static final Logger log = LoggerFactory.getLogger(NftablesTable.class);

    private final CommandRunner commands;
    private final List<MarkRule> markRules;
    private final InputChains inputChains;
    private final FirewalldZone zone;
    private boolean matchesSockets = true;
    private Optional<DataPath> applied = Optional.empty();
    /** The stamp of the table that was installed last, until that table has been read back. */
    private Optional<TableStamp> unread = Optional.empty();
    /** The applied table as the kernel lists it, which cannot be derived from the input of {@code nft}. */
    private Optional<HashCode> expectedContent = Optional.empty();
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

    /** Installs the table if it is missing, outdated or altered, and restores the rules in other firewalls. */
    void reconcile(DataPath path) throws IOException, InterruptedException {
        List<Chain> chains = listChains();
        boolean installed = isInstalled(chains);
        if (installed && applied.isEmpty()) {
            // An earlier agent has created the table.
            listTable().rules().stream().flatMap(rule -> rule.literalsOf("dnat")).filter(NodeAddress::isIp)
                    .forEach(staleTargets::add);
        }
        if (!installed || !applied.map(DataPath::firewall).equals(Optional.of(path.firewall())) || !isIntact()) {
            replace(path);
            readBack();
        }
        for (MarkRule rule : markRules) {
            rule.ensure();
        }
        inputChains.addAcceptRules(chains);
        zone.addInterfaces();
    }

    private boolean isIntact() throws IOException, InterruptedException {
        if (unread.isPresent()) {
            readBack();
            return expectedContent.isPresent();
        }
        boolean intact = expectedContent.equals(Optional.of(contentOf(listTable())));
        if (!intact) {
            log.warn("Restoring the nftables table {}, which another program has changed", OverlayFirewall.TABLE);
        }
        return intact;
    }

    /** True if {@link #readBack} is due. */
    boolean isUnread() {
        return unread.isPresent();
    }

    /** Records the content of the table that has just been installed, unless another has already replaced it. */
    void readBack() throws IOException, InterruptedException {
        String stamp = unread.orElseThrow().chain();
        unread = Optional.empty();
        expectedContent = Optional.of(listTable()).filter(table -> table.mentions(stamp)).map(NftablesTable::contentOf);
    }

    private static HashCode contentOf(NftListing table) {
        return Hashing.sha256().hashUnencodedChars(table.configuration());
    }

    /** Replaces the whole table, and deletes the conntrack entries of targets that are no longer in it. */
    void replace(DataPath path) throws IOException, InterruptedException {
        applied.ifPresent(previous -> staleTargets.addAll(previous.targets()));
        TableStamp stamp = TableStamp.next();
        install(path.firewall() + stamp.addTo("ip", OverlayFirewall.TABLE));
        unread = Optional.of(stamp);
        expectedContent = Optional.empty();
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

    /** A firewall reload flushes all tables. */
    private static boolean isInstalled(List<Chain> chains) {
        return chains.stream().map(Chain::name)
                .anyMatch(chain -> chain.family().equals("ip") && chain.table().equals(OverlayFirewall.TABLE));
    }

    private List<Chain> listChains() throws IOException, InterruptedException {
        return NftListing.read(commands::run, "list", "chains").chains();
    }

    private NftListing listTable() throws IOException, InterruptedException {
        return NftListing.read(commands::run, "list", "table", "ip", OverlayFirewall.TABLE);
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
        // Adding the table first lets the deletion succeed without it.
        String _ = commands.run("table ip %1$s\ndelete table ip %1$s\n".formatted(OverlayFirewall.TABLE),
                List.of("nft", "-f", "-"));
        applied = Optional.empty();
        for (MarkRule rule : markRules) {
            rule.remove();
        }
        inputChains.removeAcceptRules(listChains());
        zone.removeInterfaces();
    }
}
