package dev.mure.agent.network;

import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.runtime.docker.DockerNetworks.BridgeInfo;
import dev.mure.node.firewall.ChainName;
import dev.mure.node.firewall.Ruleset;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Detects that the container engine's firewall rules were flushed. The engine restores them only when it starts. */
final class EngineRules {

    private static final ChainName NAT_PREROUTING = new ChainName("ip", "nat", "PREROUTING");
    private static final Pattern LEGACY_NAT_JUMP = Pattern.compile("(?m)^-A PREROUTING .*-j DOCKER");
    private static final Pattern LEGACY_FORWARD_JUMP = Pattern.compile("(?m)^-A FORWARD .*-j DOCKER");

    /** Lists the engine's bridge networks. */
    @FunctionalInterface
    interface Engine {
        List<BridgeInfo> bridges() throws ContainerRuntimeException, InterruptedException;
    }

    private final CommandRunner commands;
    private final Engine engine;
    private boolean seenBefore;

    EngineRules(CommandRunner commands, Engine engine) {
        this.commands = commands;
        this.engine = engine;
    }

    /** True if a running engine should have rules on this host, and has none in any backend. */
    boolean areMissing(Ruleset ruleset) throws IOException, InterruptedException {
        // Unlike `iptables-legacy -S`, these programs create no tables.
        Optional<String> legacySave =
                Stream.of("iptables-legacy-save", "iptables-save").filter(commands::isInstalled).findFirst();
        if (existIn(ruleset) || (legacySave.isPresent() && existInLegacy(commands.run(legacySave.get())))) {
            seenBefore = true;
            return false;
        }
        // Without those programs, the rules of an engine that bundles iptables-legacy are invisible.
        return (legacySave.isPresent() || seenBefore) && areExpected();
    }

    /** Looks for jumps instead of chains, because {@code iptables -F} leaves the chains. */
    private static boolean existIn(Ruleset ruleset) {
        return ruleset.hasDockerBackend()
                || (ruleset.jumpsTo(NAT_PREROUTING, "DOCKER") && ruleset.jumpsTo(ChainName.IPTABLES_FORWARD, "DOCKER"));
    }

    private static boolean existInLegacy(String rules) {
        return LEGACY_NAT_JUMP.matcher(rules).find() && LEGACY_FORWARD_JUMP.matcher(rules).find();
    }

    /**
     * The engine's API reveals {@code --iptables=false} only through the default bridge, which then does not
     * masquerade. Without a default bridge, earlier rules are the only evidence.
     */
    private boolean areExpected() throws IOException, InterruptedException {
        List<BridgeInfo> bridges = localBridges();
        for (BridgeInfo bridge : bridges) {
            if (bridge.isDefault()) {
                return bridge.masquerades();
            }
        }
        return seenBefore && !bridges.isEmpty();
    }

    /** Omits bridges that this host lacks: the engine's socket may lead into a container or a virtual machine. */
    private List<BridgeInfo> localBridges() throws IOException, InterruptedException {
        List<String> devices = commands.run("ip", "-br", "link", "show", "type", "bridge").lines()
                .map(line -> line.split(" ", 2)[0])
                .toList();
        if (devices.isEmpty()) {
            return List.of();
        }
        try {
            return engine.bridges().stream().filter(bridge -> devices.contains(bridge.device())).toList();
        } catch (ContainerRuntimeException e) {
            return List.of(); // The engine is stopped or still starting, which is reported separately.
        }
    }
}
