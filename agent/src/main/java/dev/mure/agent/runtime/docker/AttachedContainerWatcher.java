package dev.mure.agent.runtime.docker;

import com.github.dockerjava.transport.DockerHttpClient.Request.Method;
import com.google.common.base.Ascii;
import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.runtime.docker.engine.EngineConnection;
import dev.mure.agent.runtime.docker.engine.EngineConnection.EngineApiException;
import dev.mure.agent.runtime.docker.engine.InspectedContainer;
import dev.mure.agent.runtime.docker.engine.ListedContainer;
import dev.mure.agent.runtime.docker.engine.ListedNetwork;
import dev.mure.agent.runtime.docker.engine.NetworkEndpoint;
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
import java.util.Optional;
import java.util.Set;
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

        static final Details UNKNOWN = new Details(List.of(), 0, Optional.empty());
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
        Map<String, ListedNetwork> bridges = engine.query(TIMEOUT).networks(Map.of("label", List.of(networkLabel)))
                .stream().collect(Collectors.toMap(ListedNetwork::id, network -> network, (first, _) -> first));
        List<ListedContainer> running = bridges.isEmpty()
                ? List.of()
                : engine.query(TIMEOUT).runningContainers(Map.of("network", List.copyOf(bridges.keySet())));
        List<AttachedContainer> attached = new ArrayList<>();
        Set<Sandbox> sandboxes = new HashSet<>();
        for (ListedContainer container : running) {
            if (!container.labels().containsKey(ContainerLabels.TASK)) {
                attached.add(describe(container, bridges));
                sandboxWithoutAgentDns(container, bridges).ifPresent(sandboxes::add);
            }
        }
        detailsByEndpoint.keySet().retainAll(running.stream().flatMap(container -> container.endpoints().stream())
                .map(NetworkEndpoint::id).collect(Collectors.toSet()));
        attached.sort(Comparator.comparing(AttachedContainer::getName));
        return new Inventory(AttachedContainers.newBuilder().addAllContainers(attached).build(), sandboxes);
    }

    private AttachedContainer describe(ListedContainer container, Map<String, ListedNetwork> bridges)
            throws ContainerRuntimeException, InterruptedException {
        AttachedContainer.Builder builder = AttachedContainer.newBuilder().setName(container.name());
        for (NetworkEndpoint endpoint : container.endpoints()) {
            ListedNetwork bridge = bridges.get(endpoint.networkId());
            if (bridge == null) {
                builder.setLocalGateway(builder.getLocalGateway() || !endpoint.gateway().isEmpty());
            } else if (!endpoint.address().isEmpty()) {
                builder.addEndpoints(ContainerEndpoint.newBuilder()
                        .setNetworkId(bridge.labels().getOrDefault(networkLabel, ""))
                        .setAddress(endpoint.address()).addAllAliases(details(container, endpoint).aliases()));
            }
        }
        return builder.build();
    }

    /** Returns the container's sandbox, unless its first name server is the gateway of one of its overlay networks. */
    private Optional<Sandbox> sandboxWithoutAgentDns(ListedContainer container, Map<String, ListedNetwork> bridges)
            throws ContainerRuntimeException, InterruptedException {
        List<NetworkEndpoint> overlays = container.endpoints().stream()
                .filter(endpoint -> bridges.containsKey(endpoint.networkId()) && !endpoint.address().isEmpty())
                .toList();
        if (overlays.isEmpty()) {
            return Optional.empty();
        }
        Details details = details(container, overlays.getFirst());
        boolean usesAgent = overlays.stream()
                .flatMap(endpoint -> Stream.ofNullable(bridges.get(endpoint.networkId())))
                .flatMap(bridge -> bridge.subnets().stream())
                .anyMatch(subnet -> details.firstNameServer().filter(subnet.gateway()::equals).isPresent());
        return usesAgent || details.pid() == 0
                ? Optional.empty()
                : Optional.of(new Sandbox(shortId(container), details.pid(), overlays.getFirst().address()));
    }

    private static String shortId(ListedContainer container) {
        return Ascii.truncate(container.id(), SHORT_ID_LENGTH, "");
    }

    private Details details(ListedContainer container, NetworkEndpoint endpoint)
            throws ContainerRuntimeException, InterruptedException {
        Details cached = detailsByEndpoint.get(endpoint.id());
        if (cached != null) {
            return cached;
        }
        InspectedContainer inspected;
        try {
            inspected = engine.query(TIMEOUT).container(container.id());
        } catch (EngineApiException e) {
            log.debug("Container {} is known only by its name", container.name(), e);
            return Details.UNKNOWN;
        }
        Details details = new Details(aliases(container, inspected, endpoint), inspected.state().pid(),
                inspected.nameServers().stream().findFirst());
        detailsByEndpoint.put(endpoint.id(), details);
        return details;
    }

    /**
     * Returns the aliases that the engine resolves on its own node, including the container's host name and short id.
     */
    private static List<String> aliases(ListedContainer container, InspectedContainer inspected,
            NetworkEndpoint endpoint) {
        Set<String> aliases = new TreeSet<>(List.of(shortId(container)));
        Optional.of(inspected.config().hostname()).filter(name -> !name.isEmpty()).ifPresent(aliases::add);
        inspected.endpoints().stream().filter(candidate -> candidate.networkId().equals(endpoint.networkId()))
                .forEach(candidate -> aliases.addAll(candidate.aliases()));
        return List.copyOf(aliases);
    }

    @Override
    public void close() {
        started.set(true);
        reader.interrupt();
        lister.interrupt();
    }
}
