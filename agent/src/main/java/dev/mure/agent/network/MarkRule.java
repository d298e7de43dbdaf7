package dev.mure.agent.network;

import java.io.IOException;

/** A rule in a chain of `iptables`: it lets pass what has our mark. What a table of ours accepts, others would still drop. */
final class MarkRule {

    /** Packets with it are let through. */
    static final String MARK = "0x2000000";

    /** Docker asks there what users want. An engine that filters without iptables has no such chain, and one that is not there yet makes it later. */
    static final String DOCKER = "DOCKER-USER";
    /** What programs of the machine get. */
    static final String INPUT = "INPUT";

    private final CommandRunner commands;
    private final String chain;

    MarkRule(CommandRunner commands, String chain) {
        this.commands = commands;
        this.chain = chain;
    }

    void have() throws IOException, InterruptedException {
        if (commands.has("iptables") && !run("-C")) {
            boolean _ = run("-I");
        }
    }

    void remove() throws IOException, InterruptedException {
        while (commands.has("iptables") && run("-D")) {
            // There is one, unless somebody repeated it.
        }
    }

    /** Whether it could be done. */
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
