package dev.mure.it.bench;

import dev.mure.it.cluster.CommandWaits;
import dev.mure.lab.Network;
import dev.mure.lab.SystemCommand;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * A registry from which each node downloads over a slow link of its own. Every node gets a server on a throttled host,
 * and the servers share their storage. They exit when the network is closed.
 */
final class SlowRegistry {

    /** A loopback address, because engines accept plain HTTP there. Each node forwards it to its server. */
    static final String NAME = "127.0.0.1:5000";

    private SlowRegistry() {}

    static void start(Network network, List<String> nodes, int megabitsPerSecond, Path directory) throws IOException {
        Path config = Files.writeString(directory.resolve("registry.yml"), """
                version: 0.1
                storage: {filesystem: {rootdirectory: %s/registry}}
                http: {addr: ":5000"}
                """.formatted(directory));
        for (String node : nodes) {
            String server = "registry-" + node;
            String address = network.host(server).address();
            network.throttle(server, megabitsPerSecond * 1_000);
            new ProcessBuilder(on(network, server, "docker-registry serve " + config)).redirectErrorStream(true)
                    .redirectOutput(directory.resolve(server + ".log").toFile()).start();
            for (String command : List.of("sysctl net.ipv4.conf.eth0.route_localnet=1",
                    "iptables -w -t nat -A OUTPUT -p tcp -d 127.0.0.1 --dport 5000 -j DNAT --to " + address,
                    "iptables -w -t nat -A POSTROUTING -d " + address + " -j MASQUERADE")) {
                SystemCommand.run(on(network, node, command));
            }
            CommandWaits.awaiting("the registry responds")
                    .untilAsserted(() -> SystemCommand.run(on(network, node, "curl -fsm 5 --noproxy * " + NAME)));
        }
    }

    private static List<String> on(Network network, String host, String commandLine) {
        List<String> command = new ArrayList<>(network.host(host).launcher());
        command.addAll(List.of(commandLine.split(" ")));
        return command;
    }
}
