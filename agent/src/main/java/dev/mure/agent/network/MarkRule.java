package dev.mure.agent.network;

import java.io.IOException;

/**
 * An {@code iptables} rule that accepts packets with Mure's mark. Needed because other tables can still drop a packet
 * that Mure's table accepts.
 */
final class MarkRule {

    /** Packets with this mark are accepted. */
    static final String MARK = "0x2000000";

    /**
     * Docker's chain for user rules. An engine that filters without iptables has no such chain, and an engine that has
     * not started yet creates it later.
     */
    static final String DOCKER_USER = "DOCKER-USER";
    /** The chain for packets addressed to the host's own processes. */
    static final String INPUT = "INPUT";

    private final CommandRunner commands;
    private final String chain;

    MarkRule(CommandRunner commands, String chain) {
        this.commands = commands;
        this.chain = chain;
    }

    void ensure() throws IOException, InterruptedException {
        if (commands.isInstalled("iptables") && !run("-C")) {
            boolean _ = run("-I");
        }
    }

    void remove() throws IOException, InterruptedException {
        while (commands.isInstalled("iptables") && run("-D")) {
            // Normally there is one rule, but it may have been duplicated.
        }
    }

    /** Returns false if the chain or the rule does not exist. */
    private boolean run(String action) throws IOException, InterruptedException {
        try {
            String _ = commands.run("iptables", "-w", "5", action, chain, "-m", "mark", "--mark", MARK + "/" + MARK,
                    "-j", "ACCEPT");
            return true;
        } catch (IOException e) {
            if (String.valueOf(e.getMessage()).matches(".*(No chain|does a matching rule exist|does not exist).*")) {
                return false;
            }
            throw e;
        }
    }
}
