package dev.mure.cli.command.doctor;

import dev.mure.node.NetworkTools;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;

/** Checks the tools and kernel features that agents need for service networks. */
final class NetworkChecks {

    private NetworkChecks() {}

    /**
     * Checks the host.
     *
     * @param root the root of the host's file system
     */
    static Diagnosis check(Path root) {
        NetworkTools tools = new NetworkTools(root);
        boolean kernelHasWireGuard = tools.kernelHasWireGuard();
        Map<String, String> packages = new LinkedHashMap<>();
        packages.put("ip", "iproute2");
        packages.put("nft", "nftables");
        packages.put("wg", "wireguard-tools");
        packages.put("conntrack", "conntrack");
        if (!kernelHasWireGuard) {
            packages.put("wireguard-go", "wireguard-go");
        }
        packages.keySet().removeIf(program -> tools.find(program).isPresent());
        if (!packages.isEmpty()) {
            return new Diagnosis("networks",
                    "service networks require " + String.join(", ", packages.keySet()),
                    new PackageManager(root).installCommand(packages.values()));
        }
        return kernelHasWireGuard || Files.exists(root.resolve("dev/net/tun"))
                ? Diagnosis.ok("networks", "the tools for service networks are installed")
                : new Diagnosis("networks", "the kernel has neither WireGuard nor /dev/net/tun", "modprobe tun");
    }
}
