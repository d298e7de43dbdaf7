package dev.mure.it.traffic;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.mure.it.cluster.NamespaceNetwork;
import dev.mure.it.docker.DockerEngine;
import dev.mure.lab.AgentRuntime;
import dev.mure.lab.Network;
import dev.mure.lab.SystemCommand;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Gives each agent its own host with a container engine. Hosts and engines are shut down together with the cluster that
 * uses them.
 */
public final class EngineHosts {

    private final List<String> agents;
    private final Map<String, DockerEngine> engines = new LinkedHashMap<>();
    private final Set<String> containerdHosts = new HashSet<>();
    private @Nullable NamespaceNetwork network;

    public EngineHosts(String... agents) {
        this.agents = List.of(agents);
    }

    /** Gives these hosts the containerd image store. */
    public EngineHosts withContainerdStore(String... hosts) {
        containerdHosts.addAll(List.of(hosts));
        return this;
    }

    /** Creates the hosts, starts their engines, and returns the runtime for the agents. */
    public AgentRuntime start(DockerEngine.Trait... traits) {
        assumeTrue(DockerEngine.isRequired() || DockerEngine.unavailableReason().isEmpty(),
                () -> DockerEngine.unavailableReason().orElse(""));
        NamespaceNetwork created = NamespaceNetwork.create();
        network = created;
        created.onClose(() -> engines.values().forEach(DockerEngine::close));
        Map<String, Path> sockets = new LinkedHashMap<>();
        for (String agent : agents) {
            List<DockerEngine.Trait> hostTraits = new ArrayList<>(List.of(traits));
            if (containerdHosts.contains(agent)) {
                hostTraits.add(DockerEngine.Trait.CONTAINERD_STORE);
            }
            DockerEngine engine =
                    DockerEngine.start(created.host(agent), hostTraits.toArray(DockerEngine.Trait[]::new));
            engines.put(agent, engine);
            sockets.put(agent, engine.socket());
        }
        return new AgentRuntime.Engines(sockets);
    }

    /**
     * Makes an agent that is started from now on share its engine's mount namespace, which secrets require. That engine
     * must keep running.
     */
    public void shareMounts(String agent) {
        Objects.requireNonNull(network).shareMounts(agent, engine(agent).pid());
    }

    public Network network() {
        return Objects.requireNonNull(network);
    }

    /** Returns the body of an HTTP GET to a node from a host outside the cluster, or the error. */
    public String httpGet(String node, int port, String path) {
        List<String> command = new ArrayList<>(network().host("visitors").launcher());
        command.addAll(List.of("sh", "-c", "busybox wget -q -Y off -O - \"$0\" 2>&1 || true",
                "http://" + network().host(node).address() + ":" + port + path));
        return SystemCommand.run(command);
    }

    /** Returns the status of an HTTP GET for a domain, from a host outside the cluster; 0 without a response. */
    public int httpStatus(String node, int port, String domain) {
        List<String> command = new ArrayList<>(network().host("visitors").launcher());
        command.addAll(List.of("sh", "-c",
                "curl -s --noproxy '*' -m 40 -o /dev/null -w '%{http_code}' -H \"Host: $0\" \"$1\" || true", domain,
                "http://" + network().host(node).address() + ":" + port));
        return Integer.parseInt(SystemCommand.run(command).strip());
    }

    public DockerEngine engine(String agent) {
        return Objects.requireNonNull(engines.get(agent));
    }
}
