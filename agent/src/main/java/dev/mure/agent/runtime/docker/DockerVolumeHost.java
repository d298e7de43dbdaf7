package dev.mure.agent.runtime.docker;

import dev.mure.agent.runtime.ContainerRef;
import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.runtime.VolumeHost;
import dev.mure.agent.runtime.VolumeHost.ContainerPause;
import dev.mure.agent.runtime.VolumeHost.EngineVolume;
import dev.mure.agent.runtime.VolumeHost.VolumeUser;
import dev.mure.agent.runtime.docker.engine.DaemonInfo;
import dev.mure.agent.runtime.docker.engine.EngineConnection;
import dev.mure.agent.runtime.docker.engine.EngineConnection.EngineApiException;
import dev.mure.agent.runtime.docker.engine.EngineErrors;
import dev.mure.agent.runtime.docker.engine.InspectedVolume;
import dev.mure.agent.runtime.docker.engine.ListedContainer;
import dev.mure.v1.ForeignWriter;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

/** The volumes of a Docker Engine's {@code local} driver. */
final class DockerVolumeHost implements VolumeHost {

    private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(20);
    private static final Duration INSPECT_TIMEOUT = Duration.ofSeconds(3);
    /** Deleting takes as long as the volume has files. */
    private static final Duration DELETE_TIMEOUT = Duration.ofMinutes(10);
    private static final int NOT_FOUND = 404;

    private final EngineConnection engine;
    private final String address;
    /** The latest pause of each container. */
    private final Map<String, GuardedPause> pauses = new ConcurrentHashMap<>();
    private volatile String problem = NOT_DESCRIBED;
    private volatile Path directory = Path.of("/");
    private volatile String containerRoot = "";

    DockerVolumeHost(EngineConnection engine, String address) {
        this.engine = engine;
        this.address = address;
    }

    void onDescribed(DaemonInfo info) {
        containerRoot = RemappedRoot.of(info).map(root -> root.uid() + ":" + root.gid()).orElse("");
        directory = info.rootDirectory().orElse(Path.of("/var/lib/docker")).resolve("volumes");
        problem = problem(address, info.isRootless(), System.getProperty("user.name").equals("root"),
                directory);
    }

    static String problem(String address, boolean rootless, boolean agentIsRoot, Path directory) {
        if (!address.startsWith("unix:")) {
            return "its container engine is remote: run the agent beside the engine, with --docker-host unix://PATH";
        }
        if (rootless) {
            return "its container engine is rootless: use an engine that runs as root";
        }
        if (!agentIsRoot) {
            return "its agent does not run as root: run it as root";
        }
        return Files.isDirectory(directory)
                ? ""
                : "its agent cannot see the engine's directory " + directory + ": run the agent on the engine's host";
    }

    void onRemoved(String containerId) {
        pauses.remove(containerId);
    }

    @Override
    public String problem() {
        return problem;
    }

    @Override
    public String containerRoot() {
        return containerRoot;
    }

    @Override
    public Path directory() {
        return directory;
    }

    @Override
    public Optional<EngineVolume> find(String name) throws ContainerRuntimeException, InterruptedException {
        return new EngineVolumes(engine).find(name).map(this::toVolume);
    }

    @Override
    public List<EngineVolume> list() throws ContainerRuntimeException, InterruptedException {
        return new EngineVolumes(engine).list().stream().map(this::toVolume).toList();
    }

    private EngineVolume toVolume(InspectedVolume volume) {
        boolean plain = address.startsWith("unix:") && volume.driver().equals("local") && volume.options().isEmpty();
        return new EngineVolume(volume.name(),
                Optional.of(volume.mountPoint()).filter(path -> plain && !path.isEmpty()).map(Path::of),
                volume.labels());
    }

    @Override
    public EngineVolume create(String name, Map<String, String> labels)
            throws ContainerRuntimeException, InterruptedException {
        try {
            String _ = engine.create("create volume " + name, REQUEST_TIMEOUT, "/volumes/create",
                    Map.of("Name", name, "Labels", labels));
        } catch (EngineApiException e) {
            throw EngineErrors.infrastructure(e);
        }
        return find(name).orElseThrow(() -> new ContainerRuntimeException(ContainerRuntimeException.Kind.INFRASTRUCTURE,
                "volume " + name + " was deleted right after its creation"));
    }

    @Override
    public void delete(String name) throws ContainerRuntimeException, InterruptedException {
        try {
            engine.run("delete volume " + name, DELETE_TIMEOUT, docker -> docker.removeVolumeCmd(name).exec());
        } catch (EngineApiException e) {
            if (e.status() != NOT_FOUND) {
                throw EngineErrors.infrastructure(e);
            }
        }
    }

    @Override
    public List<VolumeUser> users(String name) throws ContainerRuntimeException, InterruptedException {
        List<VolumeUser> users = new ArrayList<>();
        for (ListedContainer container : runningContainers(Map.of("volume", List.of(name)))) {
            users.add(new VolumeUser(new ContainerRef(container.label(ContainerLabels.TASK), container.id()),
                    container.name(), container.label(ContainerLabels.NODE), container.state().equals("paused")));
        }
        return users;
    }

    @Override
    public List<ForeignMount> foreignMounts(String nodeId) throws ContainerRuntimeException, InterruptedException {
        List<ForeignMount> mounts = new ArrayList<>();
        for (ListedContainer container : runningContainers(Map.of())) {
            List<String> sources = container.mounts().stream().filter(ListedContainer.MountPoint::writable)
                    .map(mount -> mount.volume().isEmpty() ? mount.source() : mount.volume())
                    .filter(source -> !source.isEmpty()).toList();
            if (!sources.isEmpty() && !container.label(ContainerLabels.NODE).equals(nodeId)) {
                ForeignWriter writer = ForeignWriter.newBuilder().setName(container.name()).setImage(imageOf(container))
                        .setComposeProject(container.label("com.docker.compose.project"))
                        .setComposeService(container.label("com.docker.compose.service")).build();
                sources.forEach(source -> mounts.add(new ForeignMount(writer, source)));
            }
        }
        return mounts;
    }

    /** The list has only the image's id once its tag has moved, for example by a pull. */
    private String imageOf(ListedContainer container) throws InterruptedException {
        try {
            return container.image().startsWith("sha256:")
                    ? engine.query(INSPECT_TIMEOUT).container(container.id()).config().image()
                    : container.image();
        } catch (EngineApiException | ContainerRuntimeException e) {
            return container.image(); // One container that is gone or stuck must not hide the others.
        }
    }

    private List<ListedContainer> runningContainers(Map<String, List<String>> filters)
            throws ContainerRuntimeException, InterruptedException {
        try {
            return engine.query(REQUEST_TIMEOUT).runningContainers(filters).stream()
                    .sorted(Comparator.comparing(ListedContainer::name)).toList();
        } catch (EngineApiException e) {
            throw EngineErrors.infrastructure(e);
        }
    }

    @Override
    public ContainerPause pause(List<ContainerRef> containers, Duration limit)
            throws ContainerRuntimeException, InterruptedException {
        List<String> ids = containers.stream().map(ContainerRef::id).toList();
        GuardedPause pause = GuardedPause.prepare(this, URI.create(address).getPath(), ids, limit);
        for (String id : ids) {
            pauses.put(id, pause);
        }
        pause.begin();
        return pause;
    }

    @Override
    public void resume(String containerId) throws ContainerRuntimeException, InterruptedException {
        try {
            engine.run("unpause " + containerId, REQUEST_TIMEOUT,
                    docker -> docker.unpauseContainerCmd(containerId).exec());
        } catch (EngineApiException e) {
            if (!PauseGuard.needsNoResume(e.status(), e.reason())) {
                throw EngineErrors.infrastructure(e);
            }
        }
    }

    @Override
    public boolean wasPausedSince(ContainerRef container, long nanoTime) {
        GuardedPause pause = pauses.get(container.id());
        return pause != null && pause.lastedBeyond(nanoTime);
    }
}
