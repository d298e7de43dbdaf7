package dev.mure.agent.network;

import dev.mure.agent.runtime.ShellScripts;
import java.io.IOException;
import java.util.List;

/**
 * A veth pair from this host to itself, through which a packet arrives a second time. Needed because the kernel can
 * DNAT a packet only on arrival, before the host's own firewall has filtered it.
 */
final class HairpinLink {

    /** The interface on which packets arrive the second time. */
    static final String DEVICE = "mure-ports";

    private static final String SENDING_DEVICE = "mure-ports-out";

    /**
     * The kernel validates a packet's source only on an interface that has an address. The address is never a real
     * destination.
     */
    private static final String ADDRESS = "127.73.73.1";

    /** Routed through the link. Without the link it is a loopback address, so that no copy ever leaves the host. */
    private static final String NEXT_HOP = "127.73.73.2";
    /**
     * The nftables statement that sends a copy of a packet through the link. It must not name the interface, or a
     * saved ruleset would fail to load at boot.
     */
    static final String DUP_STATEMENT = "dup to " + NEXT_HOP;

    private static final String SETUP_SCRIPT = ShellScripts.read(HairpinLink.class, "hairpin.sh");

    private final CommandRunner commands;

    HairpinLink(CommandRunner commands) {
        this.commands = commands;
    }

    /** Creates the link, or restores its settings, which udev changes on some distributions. */
    void ensure() throws IOException, InterruptedException {
        String _ = commands.run(SETUP_SCRIPT, List.of("sh", "-s", DEVICE, SENDING_DEVICE, ADDRESS, NEXT_HOP));
    }

    void remove() throws IOException, InterruptedException {
        if (commands.run("ip", "-br", "link").lines().anyMatch(line -> line.startsWith(DEVICE + "@"))) {
            String _ = commands.run("ip", "link", "del", DEVICE);
        }
    }
}
