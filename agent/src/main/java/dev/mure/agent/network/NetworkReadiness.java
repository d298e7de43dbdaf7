package dev.mure.agent.network;

import com.google.protobuf.ByteString;
import dev.mure.agent.runtime.docker.DockerNetworks;
import dev.mure.v1.MachineRange;
import dev.mure.v1.NetworkMembership;
import java.io.IOException;
import java.nio.file.Path;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Determines whether this node can participate in networks, and builds the membership that it reports to the cluster.
 */
final class NetworkReadiness implements AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(NetworkReadiness.class);

    private final NodeNetworks.Settings settings;
    private final CommandRunner commands;
    private final Optional<DockerNetworks> engine;
    private final NetworkCapabilityProbe probe;
    private final MeshLock lock;

    NetworkReadiness(NodeNetworks.Settings settings, CommandRunner commands, Optional<DockerNetworks> engine) {
        this.settings = settings;
        this.commands = commands;
        this.engine = engine;
        this.probe = new NetworkCapabilityProbe(Path.of("/"), commands);
        this.lock = MeshLock.of(settings.device());
    }

    /**
     * Returns the node's public key and foreign ranges, or the reason why it cannot participate.
     *
     * @param conflictingRoutes foreign routes that take precedence over Mure's
     * @param outdated ids of the networks whose bridges must be recreated
     * @param mtu the MTU towards the peers; empty while they are unknown
     */
    NetworkMembership membership(List<HostNetworkState.HostRoute> conflictingRoutes, List<String> outdated,
            Optional<Integer> mtu) throws InterruptedException {
        try {
            Optional<String> problem = findProblem();
            if (problem.isPresent()) {
                return unavailable(problem.get());
            }
            HostNetworkState host = KernelConfigurator.readHostState(commands);
            Set<MachineRange> ranges = new LinkedHashSet<>();
            conflictingRoutes.forEach(route -> ranges.add(range(route).setInFront(true).build()));
            for (HostNetworkState.HostRoute route : host.foreignRoutes()) {
                if (!conflictingRoutes.contains(route)) {
                    ranges.add(range(route).build());
                }
            }
            return NetworkMembership.newBuilder().addAllRanges(ranges).addAllOutdatedNetworkIds(outdated)
                    .addAllUsedAddresses(host.unroutedAddresses())
                    .setMtu(mtu.orElseGet(() -> host.meshMtu(List.of())))
                    .setPublicKey(ByteString.copyFrom(MeshKey.open(settings.keyFile()).publicKey()))
                    .build();
        } catch (IOException e) {
            log.debug("Overlay networking is unavailable", e);
            return unavailable(String.valueOf(e.getMessage()));
        }
    }

    private static MachineRange.Builder range(HostNetworkState.HostRoute route) {
        return MachineRange.newBuilder().setSubnet(route.destination().toString()).setInterface(route.device());
    }

    private static NetworkMembership unavailable(String problem) {
        return NetworkMembership.newBuilder().setTrouble(problem).build();
    }

    /** Returns a one-line reason why the node cannot participate; empty if it can. */
    Optional<String> findProblem() throws IOException, InterruptedException {
        if (engine.isEmpty()) {
            return Optional.of("its tasks are processes, not containers");
        }
        Optional<String> problem = probe.findProblem();
        if (problem.isEmpty()) {
            problem = engine.get().findProblem();
        }
        return problem.isPresent() || lock.tryAcquire() ? problem : Optional.of(lockHeldMessage());
    }

    /** Acquires the mesh lock; fails if another agent on this host holds it. */
    void requireLock() throws IOException {
        if (!lock.tryAcquire()) {
            throw new IOException(lockHeldMessage());
        }
    }

    private String lockHeldMessage() {
        return "another agent on this machine owns the interface " + settings.device();
    }

    /** Releases the mesh lock and deletes its file. */
    void removeLock() throws IOException {
        lock.remove();
    }

    /** Releases the mesh lock, so that another agent can take over the interface. */
    @Override
    public void close() throws IOException {
        lock.close();
    }
}
