package dev.mure.agent.network;

import dev.mure.node.firewall.NftListing;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Adds Mure's interfaces to firewalld's trusted zone. firewalld allows no foreign rules in its table, and treats
 * traffic from an interface without a zone as untrusted. Docker assigns a zone to the bridges of networks itself.
 */
final class FirewalldZone {

    private static final Logger log = LoggerFactory.getLogger(FirewalldZone.class);

    private static final String FIREWALL_CMD = "firewall-cmd";
    private static final String ZONE = "--zone=trusted";

    private final CommandRunner commands;
    private final List<String> devices;
    private boolean warned;

    FirewalldZone(CommandRunner commands, List<String> devices) {
        this.commands = commands;
        this.devices = devices;
    }

    /**
     * Adds the interfaces to the zone. Must be repeated, because a firewalld reload discards the assignment: the
     * permanent configuration belongs to the administrator.
     */
    void addInterfaces() throws InterruptedException {
        Optional<NftListing> rules = listRules();
        for (String device : devices) {
            if (rules.filter(found -> !found.mentions(device)).isPresent()) {
                run("--change-interface=" + device);
            }
        }
    }

    void removeInterfaces() throws InterruptedException {
        Optional<NftListing> rules = listRules();
        for (String device : devices) {
            if (rules.filter(found -> found.mentions(device)).isPresent()) {
                run("--remove-interface=" + device);
            }
        }
    }

    /**
     * Returns firewalld's rules; empty if firewalld is not running or uses the {@code iptables} backend. Reads them
     * from the kernel, because firewalld takes a second to respond.
     */
    private Optional<NftListing> listRules() throws InterruptedException {
        try {
            return commands.isInstalled(FIREWALL_CMD)
                    ? Optional.of(NftListing.read(commands::run, "--terse", "list", "table", "inet", "firewalld"))
                    : Optional.empty();
        } catch (IOException e) {
            return Optional.empty();
        }
    }

    private void run(String change) throws InterruptedException {
        try {
            String _ = commands.run(FIREWALL_CMD, ZONE, change);
        } catch (IOException e) {
            if (!warned) {
                warned = true;
                log.warn("firewalld may drop traffic from other nodes: {}", e.getMessage());
            }
        }
    }
}
