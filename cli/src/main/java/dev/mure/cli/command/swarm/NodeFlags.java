package dev.mure.cli.command.swarm;

import dev.mure.cli.command.FlagSpecs;
import dev.mure.cli.command.Flags;
import dev.mure.node.NodeAddress;
import java.util.ArrayList;
import java.util.List;

/** The flags that configure a new node, translated into options for its manager and agent. */
final class NodeFlags {

    private static final int MAX_PORT = 65_535;

    private NodeFlags() {}

    static FlagSpecs declare(FlagSpecs specs) {
        return specs
                .value("--advertise", "--advertise-addr", "HOST",
                        "Host name or address at which other nodes reach this machine. Default: its only address,"
                                + " or the one it uses to reach the manager that it joins.")
                .value("--http-port", "PORT",
                        "Port at which the node, while it is a manager, accepts clients with a certificate from other"
                                + " machines, usually 7372. Default: none.")
                .value("--name", "NAME", "Name of the node. Default: the host name.")
                .value("--runtime", "docker|process",
                        "Runtime for tasks: a Docker Engine, or plain processes without isolation. Default: docker.");
    }

    /** Returns the options for every start of the manager. */
    static List<String> managerOptions(Flags flags) {
        String port = flags.value("--http-port");
        if (port == null) {
            return List.of();
        }
        if (!port.matches("[1-9][0-9]{0,4}") || Integer.parseInt(port) > MAX_PORT) {
            throw Flags.invalid("--http-port", port, "a port from 1 to " + MAX_PORT);
        }
        return List.of("--http-port", port);
    }

    /** Returns the options that the manager needs only at its first start, because it stores them. */
    static List<String> firstStartOptions(Flags flags) {
        List<String> options = new ArrayList<>(advertiseOptions(flags));
        options.addAll(nameOptions(flags));
        return options;
    }

    static boolean usesEngine(Flags flags) {
        return !"process".equals(flags.value("--runtime"));
    }

    static List<String> agentOptions(Flags flags) {
        String runtime = flags.value("--runtime");
        if (runtime != null && !runtime.equals("docker") && !runtime.equals("process")) {
            throw Flags.invalid("--runtime", runtime, "docker or process");
        }
        List<String> options = new ArrayList<>(runtime == null ? List.of() : List.of("--runtime", runtime));
        options.addAll(advertiseOptions(flags));
        options.addAll(nameOptions(flags));
        return options;
    }

    private static List<String> advertiseOptions(Flags flags) {
        String host = flags.value("--advertise-addr");
        if (host == null) {
            return List.of();
        }
        if (NodeAddress.parseHost(host).isEmpty()) {
            throw Flags.invalid("--advertise-addr", host, "a host name or an address, without a port");
        }
        return List.of("--advertise", requireSafeValue("--advertise-addr", host));
    }

    private static List<String> nameOptions(Flags flags) {
        String name = flags.value("--name");
        return name == null ? List.of() : List.of("--name", requireSafeValue("--name", name));
    }

    /**
     * Validates a value that is written to an environment file, where spaces, quotes and similar characters are
     * special.
     */
    private static String requireSafeValue(String flag, String value) {
        if (!value.matches("[A-Za-z0-9._:\\[\\]-]+")) {
            throw Flags.invalid(flag, value, "letters, digits and ._-:");
        }
        return value;
    }
}
