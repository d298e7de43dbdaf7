package dev.mure.agent.network;

import dev.mure.node.NetworkTools;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Whether a machine can have networks. Looks and tries, and changes nothing. */
final class NetworkCapabilityProbe {

    private static final Pattern RIGHTS = Pattern.compile("(?m)^CapEff:\\s*([0-9a-f]+)$");
    /** CAP_NET_ADMIN. */
    private static final int CHANGE_NETWORKS = 12;
    /** Programs, and the packages that have them. */
    private static final Map<String, String> NEEDED =
            new TreeMap<>(Map.of("ip", "iproute2", "nft", "nftables", "wg", "wireguard-tools"));

    private final Path root;
    private final CommandRunner commands;
    private boolean tried;

    /**
     * @param root
     *            where `proc`, `sys`, `dev` and `lib` are
     */
    NetworkCapabilityProbe(Path root, CommandRunner commands) {
        this.root = root;
        this.commands = commands;
    }

    /** What it lacks, in one line; empty if nothing. */
    Optional<String> trouble() throws InterruptedException {
        if (!mayChangeNetworks()) {
            return Optional.of("the agent does not run as root");
        }
        for (Map.Entry<String, String> program : NEEDED.entrySet()) {
            if (!commands.has(program.getKey())) {
                return Optional.of(program.getKey() + " is missing: install the package " + program.getValue());
            }
        }
        Optional<String> refusal = refusal();
        if (refusal.isPresent()) {
            return refusal;
        }
        if (new NetworkTools(root).kernelHasWireGuard()) {
            return Optional.empty();
        }
        if (!commands.has("wireguard-go")) {
            return Optional.of("the kernel has no WireGuard: install the package wireguard-go");
        }
        return Files.exists(root.resolve("dev/net/tun"))
                ? Optional.empty()
                : Optional
                        .of("the kernel has no WireGuard, and without /dev/net/tun wireguard-go can't take its place");
    }

    /** Versions say little: distributions bring newer parts to older kernels. So the kernel is asked, until it has agreed once. */
    private Optional<String> refusal() throws InterruptedException {
        if (!tried) {
            try {
                String _ = commands.run(OverlayFirewall.example().text(), List.of("nft", "--check", "-f", "-"));
                tried = true;
            } catch (IOException e) {
                return Optional.of("the kernel or nftables is too old for the rules of networks: " + e.getMessage());
            }
        }
        return Optional.empty();
    }

    /** Whether it can have rules for packets. */
    boolean canFilter() {
        return mayChangeNetworks() && commands.has("nft");
    }

    private boolean mayChangeNetworks() {
        Matcher rights = RIGHTS.matcher(read(root.resolve("proc/self/status")));
        return rights.find() && new BigInteger(rights.group(1), 16).testBit(CHANGE_NETWORKS);
    }

    private static String read(Path file) {
        try {
            return Files.readString(file);
        } catch (IOException e) {
            return "";
        }
    }
}
