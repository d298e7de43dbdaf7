package dev.mure.agent.runtime.docker;

import com.github.dockerjava.api.command.InspectContainerResponse;
import com.github.dockerjava.api.model.Container;
import com.github.dockerjava.api.model.ContainerNetwork;
import com.github.dockerjava.api.model.ContainerNetworkSettings;
import com.github.dockerjava.api.model.Network;
import com.github.dockerjava.transport.DockerHttpClient.Request.Method;
import com.google.common.base.Strings;
import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.runtime.docker.engine.EngineConnection;
import dev.mure.agent.runtime.docker.engine.EngineConnection.EngineApiException;
import dev.mure.node.RestartingLoop;
import dev.mure.v1.AttachedContainer;
import dev.mure.v1.AttachedContainers;
import dev.mure.v1.ContainerEndpoint;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Tracks the engine's running containers that are in the cluster's networks and are not tasks. */
public final class AttachedContainerWatcher implements AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(AttachedContainerWatcher.class);

    private static final String EVENTS_PATH = "/events?filters=" + URLEncoder.encode(
            "{\"type\":[\"container\",\"network\"],\"event\":[\"start\",\"die\",\"rename\",\"connect\",\"disconnect\"]}",
            StandardCharsets.UTF_8);
    private static final Duration TIMEOUT = Duration.ofSeconds(10);
    private static final Duration RETRY_DELAY = Duration.ofSeconds(1);
    /** Bounds the engine's load while many containers start. */
    private static final Duration MIN_REFRESH_INTERVAL = Duration.ofMillis(200);
    /** Lists periodically too, because an event may arrive before the engine's list reflects it. */
    private static final Duration RESYNC_INTERVAL = Duration.ofSeconds(15);
    private static final int SHORT_ID_LENGTH = 12;
    private static final int NOT_FOUND = 404;

    /**
     * The network namespace of a running container.
     *
     * @param id the container's short id
     * @param pid the container's main process
     * @param address the container's address in one of the cluster's networks
     */
    public record Sandbox(String id, long pid, String address) {}

    /** Receives the containers whose name server is not the agent, after every listing, on the watcher's thread. */
    @FunctionalInterface
    public interface SandboxListener {
        void accept(Set<Sandbox> sandboxes) throws InterruptedException;
    }

    /** The properties of a container in one network that require an inspect call. */
    private record Details(List<String> aliases, long pid, Optional<String> firstNameServer) {

        static final Details REMOVED = new Details(List.of(), 0, Optional.empty());
    }

    private record Inventory(AttachedContainers containers, Set<Sandbox> sandboxes) {}

    private final EngineConnection engine;
    private final String networkLabel;
    private final Runnable onChange;
    private final SandboxListener sandboxListener;
    private final Semaphore events = new Semaphore(0);
    private final AtomicBoolean started = new AtomicBoolean();
    private final Thread reader = Thread.ofVirtual().name("attached-container-events").unstarted(this::readEvents);
    private final Thread lister = Thread.ofVirtual().name("attached-containers")
            .unstarted(new RestartingLoop(this::listOnEvents, log::error));
    private volatile Optional<AttachedContainers> current = Optional.empty();
    /** Cached because details change only with the endpoint. Confined to the lister thread. */
    private final Map<String, Details> detailsByEndpoint = new HashMap<>();

    AttachedContainerWatcher(EngineConnection engine, String networkLabel, Runnable onChange,
            SandboxListener sandboxListener) {
        this.engine = engine;
        this.networkLabel = networkLabel;
        this.onChange = onChange;
        this.sandboxListener = sandboxListener;
    }

    /** Starts watching. Idempotent. */
    public void start() {
        if (started.compareAndSet(false, true)) {
            reader.start();
            lister.start();
        }
    }

    /** Returns the attached containers; empty until the engine has responded once. */
    public Optional<AttachedContainers> current() {
        return current;
    }

    private void readEvents() {
        try {
            while (true) {
                try {
                    var _ = engine.stream("events", Method.GET, EVENTS_PATH, response -> {
                        events.release();
                        byte[] ignored = new byte[4096];
                        while (response.getBody().read(ignored) >= 0) {
                            events.release();
                        }
                        return true;
                    });
                } catch (ContainerRuntimeException | EngineApiException e) {
                    log.debug("Event stream of the engine failed; retrying", e);
                }
                Thread.sleep(RETRY_DELAY);
            }
        } catch (InterruptedException e) {
            log.debug("Stopped reading events");
        }
    }

    private void listOnEvents() {
        try {
            while (true) {
                boolean _ = events.tryAcquire(refresh() ? RESYNC_INTERVAL.toMillis() : RETRY_DELAY.toMillis(),
                        TimeUnit.MILLISECONDS);
                events.drainPermits();
            }
        } catch (InterruptedException e) {
            log.debug("Stopped listing attached containers");
        }
    }

    private boolean refresh() throws InterruptedException {
        try {
            Inventory inventory = list();
            Optional<AttachedContainers> attached = Optional.of(inventory.containers());
            if (!attached.equals(current)) {
                current = attached;
                onChange.run();
            }
            sandboxListener.accept(inventory.sandboxes());
            Thread.sleep(MIN_REFRESH_INTERVAL);
            return true;
        } catch (ContainerRuntimeException | EngineApiException e) {
            log.debug("Listing attached containers failed; retrying", e);
            return false;
        }
    }

    private Inventory list() throws ContainerRuntimeException, EngineApiException, InterruptedException {
        Map<String, Network> bridges = engine.call("list networks", TIMEOUT,
                docker -> docker.listNetworksCmd().withFilter("label", List.of(networkLabel)).exec()).stream()
                .collect(Collectors.toMap(Network::getId, network -> network));
        List<Container> running = bridges.isEmpty()
                ? List.of()
                : engine.call("list containers", TIMEOUT,
                        docker -> docker.listContainersCmd().withNetworkFilter(bridges.keySet()).exec());
        List<AttachedContainer> attached = new ArrayList<>();
        Set<Sandbox> sandboxes = new HashSet<>();
        for (Container container : running) {
            if (container.getLabels() == null || !container.getLabels().containsKey(ContainerLabels.TASK)) {
                attached.add(describe(container, bridges));
                sandboxWithoutAgentDns(container, bridges).ifPresent(sandboxes::add);
            }
        }
        detailsByEndpoint.keySet().retainAll(running.stream().flatMap(container -> endpoints(container).stream())
                .map(ContainerNetwork::getEndpointId).collect(Collectors.toSet()));
        attached.sort(Comparator.comparing(AttachedContainer::getName));
        return new Inventory(AttachedContainers.newBuilder().addAllContainers(attached).build(), sandboxes);
    }

    private AttachedContainer describe(Container container, Map<String, Network> bridges)
            throws ContainerRuntimeException, EngineApiException, InterruptedException {
        // Names with a second slash belong to legacy links.
        AttachedContainer.Builder builder = AttachedContainer.newBuilder().setName(
                Stream.of(container.getNames()).filter(name -> name.lastIndexOf('/') == 0).findFirst().orElse("/")
                        .substring(1));
        for (ContainerNetwork endpoint : endpoints(container)) {
            Network bridge = bridges.get(endpoint.getNetworkID());
            if (bridge == null) {
                builder.setLocalGateway(builder.getLocalGateway() || !Strings.isNullOrEmpty(endpoint.getGateway()));
            } else if (!Strings.isNullOrEmpty(endpoint.getIpAddress())) {
                builder.addEndpoints(ContainerEndpoint.newBuilder()
                        .setNetworkId(bridge.getLabels().getOrDefault(networkLabel, ""))
                        .setAddress(endpoint.getIpAddress()).addAllAliases(details(container, endpoint).aliases()));
            }
        }
        return builder.build();
    }

    /** Returns the container's sandbox, unless its first name server is the gateway of one of its overlay networks. */
    private Optional<Sandbox> sandboxWithoutAgentDns(Container container, Map<String, Network> bridges)
            throws ContainerRuntimeException, EngineApiException, InterruptedException {
        List<ContainerNetwork> overlays = endpoints(container).stream()
                .filter(endpoint -> bridges.containsKey(endpoint.getNetworkID()))
                .filter(endpoint -> !Strings.isNullOrEmpty(endpoint.getIpAddress()))
                .toList();
        if (overlays.isEmpty()) {
            return Optional.empty();
        }
        Details details = details(container, overlays.getFirst());
        boolean usesAgent = overlays.stream()
                .flatMap(endpoint -> Stream.ofNullable(bridges.get(endpoint.getNetworkID())))
                .flatMap(bridge -> bridge.getIpam().getConfig().stream())
                .anyMatch(range -> details.firstNameServer().filter(server -> server.equals(range.getGateway()))
                        .isPresent());
        return usesAgent || details.pid() == 0
                ? Optional.empty()
                : Optional.of(new Sandbox(shortId(container), details.pid(),
                        Strings.nullToEmpty(overlays.getFirst().getIpAddress())));
    }

    private static String shortId(Container container) {
        return container.getId().substring(0, SHORT_ID_LENGTH);
    }

    static List<ContainerNetwork> endpoints(Container container) {
        return Optional.ofNullable(container.getNetworkSettings()).map(ContainerNetworkSettings::getNetworks)
                .map(byName -> List.copyOf(new TreeMap<>(byName).values())).orElse(List.of());
    }

    private Details details(Container container, ContainerNetwork endpoint)
            throws ContainerRuntimeException, EngineApiException, InterruptedException {
        Details cached = detailsByEndpoint.get(endpoint.getEndpointId());
        if (cached != null) {
            return cached;
        }
        InspectContainerResponse inspected;
        try {
            inspected = engine.call("inspect " + container.getId(), TIMEOUT,
                    docker -> docker.inspectContainerCmd(container.getId()).exec());
        } catch (EngineApiException e) {
            if (e.status() == NOT_FOUND) {
                return Details.REMOVED;
            }
            throw e;
        }
        Details details = new Details(aliases(container, inspected, endpoint),
                Objects.requireNonNullElse(inspected.getState().getPidLong(), 0L),
                Stream.ofNullable(inspected.getHostConfig().getDns()).flatMap(Stream::of).findFirst());
        detailsByEndpoint.put(endpoint.getEndpointId(), details);
        return details;
    }

    /**
     * Returns the aliases that the engine resolves on its own node, including the container's host name and short id.
     */
    private static List<String> aliases(Container container, InspectContainerResponse inspected,
            ContainerNetwork endpoint) {
        Set<String> aliases = new TreeSet<>(List.of(shortId(container)));
        Optional.ofNullable(inspected.getConfig().getHostName()).filter(name -> !name.isEmpty())
                .ifPresent(aliases::add);
        inspected.getNetworkSettings().getNetworks().values().stream()
                .filter(candidate -> Objects.equals(candidate.getNetworkID(), endpoint.getNetworkID()))
                .forEach(candidate -> aliases.addAll(Objects.requireNonNullElse(candidate.getAliases(), List.of())));
        return List.copyOf(aliases);
    }

    @Override
    public void close() {
        started.set(true);
        reader.interrupt();
        lister.interrupt();
    }
}
