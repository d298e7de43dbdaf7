package dev.mure.agent.runtime.docker;

import dev.mure.agent.runtime.ContainerRef;
import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.runtime.ContainerState;
import dev.mure.agent.runtime.ExistingContainer;
import dev.mure.agent.runtime.OpenConnections;
import dev.mure.agent.runtime.docker.engine.EngineConnection;
import dev.mure.agent.runtime.docker.engine.EngineConnection.EngineApiException;
import dev.mure.agent.runtime.docker.engine.EngineErrors;
import dev.mure.agent.runtime.docker.engine.InspectedContainer;
import dev.mure.agent.runtime.docker.engine.ListedContainer;
import dev.mure.node.LocalSubnets;
import dev.mure.v1.PortConfig;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;

/** Reads the state and the addresses of containers from the engine. */
final class ContainerInspector {

    private static final Duration QUERY_TIMEOUT = Duration.ofSeconds(20);
    private static final int NOT_FOUND = 404;

    private final EngineConnection engine;
    private final EngineContainers containers;
    private final PortReadinessProbe readinessProbe;
    private final boolean localEngine;
    private final Predicate<Instant> countsFailedCheck;

    /**
     * @param localEngine true if the engine is reached at a Unix socket
     */
    ContainerInspector(EngineConnection engine, EngineContainers containers, boolean localEngine,
            Predicate<Instant> countsFailedCheck) {
        this.countsFailedCheck = countsFailedCheck;
        this.engine = engine;
        this.containers = containers;
        this.readinessProbe = PortReadinessProbe.of(engine);
        this.localEngine = localEngine;
    }

    /** Returns the containers that have all the labels. The state of one that cannot be inspected now is unknown. */
    List<ExistingContainer> list(Map<String, String> labels) throws ContainerRuntimeException, InterruptedException {
        List<ExistingContainer> existing = new ArrayList<>();
        for (ContainerRef container : refsWith(labels)) {
            try {
                inspect(container).ifPresent(current -> existing.add(current.toExistingContainer(container)));
            } catch (ContainerRuntimeException e) {
                if (e.kind() == ContainerRuntimeException.Kind.UNREACHABLE) {
                    throw e;
                }
                existing.add(new ExistingContainer(container, new ContainerState.Unknown()));
            }
        }
        return existing;
    }

    /** Returns a container that has all the labels. */
    Optional<ExistingContainer> find(Map<String, String> labels)
            throws ContainerRuntimeException, InterruptedException {
        for (ContainerRef container : refsWith(labels)) {
            Optional<ContainerInspection> found = inspect(container);
            if (found.isPresent()) {
                return Optional.of(found.get().toExistingContainer(container));
            }
        }
        return Optional.empty();
    }

    private List<ContainerRef> refsWith(Map<String, String> labels)
            throws ContainerRuntimeException, InterruptedException {
        try {
            return engine.query(QUERY_TIMEOUT).containersWith(labels).stream()
                    .map(container -> new ContainerRef(container.label(ContainerLabels.TASK), container.id())).toList();
        } catch (EngineApiException e) {
            throw EngineErrors.infrastructure(e);
        }
    }

    /** Inspects a container; empty if it is gone. */
    Optional<ContainerInspection> inspect(ContainerRef container)
            throws ContainerRuntimeException, InterruptedException {
        InspectedContainer response;
        try {
            response = engine.query(QUERY_TIMEOUT).container(container.id());
        } catch (EngineApiException e) {
            return withoutInspection(container, e);
        }
        ContainerInspection found =
                parse(response, localEngine && readinessProbe.isAwaitingListen(response, Instant.now()));
        if (found.isRunning() && EngineHealthStatus.mayFailForLackOfDns(response, countsFailedCheck)) {
            return Optional.of(found.withUnknownHealth());
        }
        return Optional.of(exitedWithEngine(found) ? found.asLostWithEngine() : found);
    }

    /** Inspects a container without checking whether it listens, or whether it exited with the engine. */
    Optional<ContainerInspection> inspectRaw(ContainerRef container)
            throws ContainerRuntimeException, InterruptedException {
        try {
            return Optional.of(parse(engine.query(QUERY_TIMEOUT).container(container.id()), false));
        } catch (EngineApiException e) {
            return withoutInspection(container, e);
        }
    }

    private ContainerInspection parse(InspectedContainer response, boolean awaitingListen)
            throws ContainerRuntimeException, InterruptedException {
        try {
            return ContainerInspection.of(response, awaitingListen, localEngine && containers.isEngineRootless());
        } catch (EngineApiException e) {
            throw EngineErrors.infrastructure(e);
        }
    }

    /** Lets a container's task fail and be cleaned up, unless the container runs and the engine may yet describe it. */
    private Optional<ContainerInspection> withoutInspection(ContainerRef container, EngineApiException failure)
            throws ContainerRuntimeException, InterruptedException {
        if (failure.status() == NOT_FOUND) {
            return Optional.empty();
        }
        try {
            Optional<Boolean> running = engine.query(QUERY_TIMEOUT).allContainers(Map.of("id", List.of(container.id())))
                    .stream().findFirst().map(ListedContainer::mayBeRunning);
            if (running.orElse(false) && !failure.isUnreadable()) {
                throw EngineErrors.infrastructure(failure);
            }
            return running.map(runs -> ContainerInspection.failed(runs, failure.reason()));
        } catch (EngineApiException e) {
            throw EngineErrors.infrastructure(e);
        }
    }

    private boolean exitedWithEngine(ContainerInspection found) throws ContainerRuntimeException, InterruptedException {
        return found.finishedAt().isPresent()
                && EngineInstance.hasRestartedSince(found.finishedAt().get(), engine, QUERY_TIMEOUT);
    }

    /** Empty for a container on the host network, where other processes listen too. */
    Optional<OpenConnections> openConnections(ContainerRef container)
            throws ContainerRuntimeException, InterruptedException {
        return localEngine
                ? inspectRaw(container).filter(found -> !found.usesHostNetwork())
                        .map(ContainerInspection::state)
                        .filter(ContainerState.Running.class::isInstance)
                        .map(running -> ((ContainerState.Running) running).pid())
                        .map(pid -> new OpenConnections(Path.of("/proc", Long.toString(pid), "net"), _ -> true))
                : Optional.empty();
    }

    /**
     * An engine may run in a virtual machine although its socket is local; the address may then belong to another host
     * in the LAN.
     */
    private static boolean isOnThisHost(InetAddress address) {
        return !(address instanceof Inet4Address) || LocalSubnets.of(address).isPresent();
    }

    /** Empty for an engine on another host, whose container addresses are meaningless here. */
    Optional<InetSocketAddress> endpoint(ContainerRef container, PortConfig.Protocol protocol, int port)
            throws ContainerRuntimeException, InterruptedException {
        if (!localEngine) {
            return Optional.empty();
        }
        Optional<ContainerInspection> found = inspectRaw(container);
        try {
            return containers.isEngineRootless()
                    ? found.flatMap(current -> current.loopbackEndpoint(protocol, port))
                    : found.flatMap(ContainerInspection::address)
                            .map(InetAddress::ofLiteral)
                            .filter(ContainerInspector::isOnThisHost)
                            .map(local -> new InetSocketAddress(local, port));
        } catch (EngineApiException e) {
            throw EngineErrors.infrastructure(e);
        }
    }
}
