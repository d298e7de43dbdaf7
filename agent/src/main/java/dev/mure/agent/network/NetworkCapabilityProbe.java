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

/** Checks whether a host supports overlay networks, without changing anything. */
final class NetworkCapabilityProbe {

    private static final Pattern EFFECTIVE_CAPABILITIES = Pattern.compile("(?m)^CapEff:\\s*([0-9a-f]+)$");
    private static final int CAP_NET_ADMIN = 12;
    /** The required executables, with the packages that provide them. */
    private static final Map<String, String> REQUIRED_TOOLS =
            new TreeMap<>(Map.of("ip", "iproute2", "nft", "nftables", "wg", "wireguard-tools"));

    private final Path root;
    private final CommandRunner commands;
    private boolean rulesAccepted;

    /**
     * @param root the directory that contains {@code proc}, {@code sys}, {@code dev} and {@code lib}
     */
    NetworkCapabilityProbe(Path root, CommandRunner commands) {
        this.root = root;
        this.commands = commands;
    }

    /** Returns a one-line description of the first missing prerequisite; empty if none is missing. */
    Optional<String> findProblem() throws InterruptedException {
        if (!hasNetAdmin()) {
            return Optional.of("the agent does not run as root");
        }
        for (Map.Entry<String, String> program : REQUIRED_TOOLS.entrySet()) {
            if (!commands.isInstalled(program.getKey())) {
                return Optional.of(program.getKey() + " is missing: install the package " + program.getValue());
            }
        }
        Optional<String> rulesError = checkRules();
        if (rulesError.isPresent()) {
            return rulesError;
        }
        if (new NetworkTools(root).kernelHasWireGuard()) {
            return Optional.empty();
        }
        if (!commands.isInstalled("wireguard-go")) {
            return Optional.of("the kernel has no WireGuard: install the package wireguard-go");
        }
        return Files.exists(root.resolve("dev/net/tun"))
                ? Optional.empty()
                : Optional
                        .of("the kernel has no WireGuard, and without /dev/net/tun wireguard-go can't take its place");
    }

    /**
     * Dry-runs sample rules until the kernel has accepted them once. Version numbers are unreliable, because
     * distributions backport features to older kernels.
     */
    private Optional<String> checkRules() throws InterruptedException {
        if (!rulesAccepted) {
            try {
                String _ = commands.run(OverlayFirewall.example().render(), List.of("nft", "--check", "-f", "-"));
                rulesAccepted = true;
            } catch (IOException e) {
                return Optional.of("the kernel or nftables is too old for the network rules: " + e.getMessage());
            }
        }
        return Optional.empty();
    }

    /** True if the agent can install nftables rules. */
    boolean canFilter() {
        return hasNetAdmin() && commands.isInstalled("nft");
    }

    private boolean hasNetAdmin() {
        Matcher capabilities = EFFECTIVE_CAPABILITIES.matcher(read(root.resolve("proc/self/status")));
        return capabilities.find() && new BigInteger(capabilities.group(1), 16).testBit(CAP_NET_ADMIN);
    }

    private static String read(Path file) {
        try {
            return Files.readString(file);
        } catch (IOException e) {
            return "";
        }
    }
}
