package dev.mure.cli.command.doctor;

import dev.mure.node.CommandResult;
import dev.mure.node.NetworkTools;
import dev.mure.node.firewall.ChainName;
import dev.mure.node.firewall.ForwardChains;
import dev.mure.node.firewall.Ruleset;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeoutException;
import java.util.regex.Pattern;

/** Checks for forward chains that drop the traffic of networks, as an agent does. */
record FirewallChecks(Ruleset.Runner runner) {

    private static final String SUBJECT = "firewall";
    private static final Duration TIMEOUT = Duration.ofSeconds(20);
    private static final String MESH_INTERFACE = "mure-wg";
    /** A network from the default address pool. */
    private static final Map<String, String> FUTURE_BRIDGE = Map.of("mure-example", "10.64.0.1");
    private static final Pattern BRIDGE_LINE = Pattern.compile("(?m)^(mure-\\S+) +\\S+ +([0-9.]+)/");

    static FirewallChecks onHost(Path root) {
        return new FirewallChecks(command -> run(new NetworkTools(root), command));
    }

    List<Diagnosis> check() {
        try {
            Ruleset ruleset = Ruleset.read(runner);
            if (ForwardChains.dropsOutbound(ruleset)) {
                return List.of(new Diagnosis(SUBJECT, ForwardChains.OUTBOUND_FAULT, ForwardChains.OUTBOUND_REPAIR));
            }
            if (ruleset.hasEmptyDockerBackend()) {
                return List.of(new Diagnosis(SUBJECT,
                        "the engine's nftables rules were flushed, so containers cannot connect to the outside",
                        "systemctl restart docker"));
            }
            List<ChainName> chains = findDroppingChains(ruleset);
            if (chains.isEmpty()) {
                return List.of(Diagnosis.ok(SUBJECT, "found no nftables forward chain that drops the traffic of"
                        + " networks; other rules were not tested"));
            }
            return chains.stream()
                    .map(chain -> new Diagnosis(SUBJECT, "the chain '" + chain + "' drops the traffic of networks"
                            + " ('mure help security' has the permanent rules)", chain.acceptCommand()))
                    .toList();
        } catch (IOException e) {
            return List.of(Diagnosis.skipped(SUBJECT, "forward chains; " + e.getMessage()));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return List.of(Diagnosis.skipped(SUBJECT, "forward chains; interrupted"));
        }
    }

    private List<ChainName> findDroppingChains(Ruleset ruleset) throws IOException, InterruptedException {
        Map<String, String> bridges = new HashMap<>();
        BRIDGE_LINE.matcher(runner.run("ip", "-4", "-br", "addr", "show", "type", "bridge")).results()
                .forEach(line -> bridges.put(line.group(1), line.group(2)));
        if (!bridges.isEmpty()) {
            return ForwardChains.findDropping(ruleset, MESH_INTERFACE, bridges);
        }
        // The engine and the agent open firewalld and iptables when they create the first network.
        return ForwardChains.findDropping(ruleset, MESH_INTERFACE, FUTURE_BRIDGE).stream()
                .filter(chain -> !chain.belongsToFirewalld() && !chain.equals(ChainName.IPTABLES_FORWARD))
                .toList();
    }

    private static String run(NetworkTools tools, String... command) throws IOException, InterruptedException {
        String program = command[0];
        List<String> commandLine = new ArrayList<>(List.of(command));
        Path executable = tools.find(program).orElseThrow(() -> new IOException(program + " is not installed"));
        commandLine.set(0, executable.toString());
        try {
            CommandResult result = CommandResult.run(new ProcessBuilder(commandLine), "", TIMEOUT);
            if (result.exitCode() != 0) {
                throw new IOException(program + ": " + result.errors().lines().findFirst().orElse("failed"));
            }
            return result.output();
        } catch (TimeoutException e) {
            throw new IOException(program + " timed out", e);
        }
    }
}
