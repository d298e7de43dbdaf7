package dev.mure.agent.network;

import java.io.IOException;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Our place in firewalld, which lets nobody else add rules to its table. What comes through an interface that is in no zone it takes for strangers'.
 * The bridges of networks are Docker's, which gives them a zone itself.
 */
final class FirewalldZone {

    private static final Logger log = LoggerFactory.getLogger(FirewalldZone.class);

    private static final String PROGRAM = "firewall-cmd";
    private static final String ZONE = "--zone=trusted";

    private final CommandRunner commands;
    private final List<String> devices;
    private boolean complained;

    FirewalldZone(CommandRunner commands, List<String> devices) {
        this.commands = commands;
        this.devices = devices;
    }

    /** Again after each reload, which forgets it. */
    void enter() throws InterruptedException {
        String rules = rules();
        for (String device : devices) {
            if (!rules.isEmpty() && !isIn(rules, device)) {
                run("--change-interface=" + device);
            }
        }
    }

    void leave() throws InterruptedException {
        String rules = rules();
        for (String device : devices) {
            if (isIn(rules, device)) {
                run("--remove-interface=" + device);
            }
        }
    }

    private static boolean isIn(String rules, String device) {
        return rules.contains('"' + device + '"');
    }

    /** Empty where firewalld does not run, or leaves its rules to `iptables`. It takes a second to answer, the kernel none. */
    private String rules() throws InterruptedException {
        try {
            return commands.has(PROGRAM) ? commands.run("nft", "list", "table", "inet", "firewalld") : "";
        } catch (IOException e) {
            return "";
        }
    }

    private void run(String change) throws InterruptedException {
        try {
            String _ = commands.run(PROGRAM, ZONE, change);
        } catch (IOException e) {
            if (!complained) {
                complained = true;
                log.warn("firewalld may drop what comes from other nodes: {}", e.getMessage());
            }
        }
    }
}
