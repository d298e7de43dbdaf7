package dev.mure.agent.runtime.docker;

import com.github.dockerjava.api.DockerClient;
import com.github.dockerjava.api.command.InspectVolumeResponse;
import com.github.dockerjava.api.command.ListContainersCmd;
import com.github.dockerjava.api.model.Container;
import com.github.dockerjava.api.model.ContainerMount;
import com.github.dockerjava.api.model.Info;
import dev.mure.agent.runtime.ContainerRef;
import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.runtime.VolumeHost;
import dev.mure.agent.runtime.VolumeHost.ContainerPause;
import dev.mure.agent.runtime.VolumeHost.EngineVolume;
import dev.mure.agent.runtime.VolumeHost.VolumeUser;
import dev.mure.agent.runtime.docker.engine.EngineConnection;
import dev.mure.agent.runtime.docker.engine.EngineConnection.EngineApiException;
import dev.mure.agent.runtime.docker.engine.EngineErrors;
import dev.mure.v1.ForeignWriter;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;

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

    void onDescribed(Info info) {
        containerRoot = RemappedRoot.of(info).map(root -> root.uid() + ":" + root.gid()).orElse("");
        directory = Path.of(Objects.requireNonNullElse(info.getDockerRootDir(), "/var/lib/docker"), "volumes");
        problem = problem(address, EngineCapabilities.isRootless(info), System.getProperty("user.name").equals("root"),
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

    private EngineVolume toVolume(InspectVolumeResponse volume) {
        boolean plain = address.startsWith("unix:") && "local".equals(volume.getDriver())
                && Objects.requireNonNullElse(volume.getOptions(), Map.of()).isEmpty();
        return new EngineVolume(volume.getName(),
                Optional.ofNullable(volume.getMountpoint()).filter(path -> plain && !path.isEmpty()).map(Path::of),
                Objects.requireNonNullElse(volume.getLabels(), Map.of()));
    }

    @Override
    public EngineVolume create(String name, Map<String, String> labels)
            throws ContainerRuntimeException, InterruptedException {
        var _ = call("create volume " + name,
                docker -> docker.createVolumeCmd().withName(name).withLabels(labels).exec());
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
        for (Container container : containers(docker -> docker.listContainersCmd().withVolumeFilter(List.of(name)))) {
            users.add(new VolumeUser(new ContainerRef(label(container, ContainerLabels.TASK), container.getId()),
                    nameOf(container), label(container, ContainerLabels.NODE), "paused".equals(container.getState())));
        }
        return users;
    }

    @Override
    public List<ForeignMount> foreignMounts(String nodeId) throws ContainerRuntimeException, InterruptedException {
        List<ForeignMount> mounts = new ArrayList<>();
        for (Container container : containers(DockerClient::listContainersCmd)) {
            List<String> sources = Objects.requireNonNullElse(container.getMounts(), List.<ContainerMount>of()).stream()
                    .filter(mount -> Boolean.TRUE.equals(mount.getRw()))
                    .map(mount -> mount.getName() == null || mount.getName().isEmpty()
                            ? mount.getSource()
                            : mount.getName())
                    .filter(Objects::nonNull).toList();
            if (!sources.isEmpty() && !label(container, ContainerLabels.NODE).equals(nodeId)) {
                ForeignWriter writer =
                        ForeignWriter.newBuilder().setName(nameOf(container)).setImage(imageOf(container))
                                .setComposeProject(label(container, "com.docker.compose.project"))
                                .setComposeService(label(container, "com.docker.compose.service")).build();
                sources.forEach(source -> mounts.add(new ForeignMount(writer, source)));
            }
        }
        return mounts;
    }

    /** The list has only the image's id once its tag has moved, for example by a pull. */
    private String imageOf(Container container) throws InterruptedException {
        try {
            return container.getImage().startsWith("sha256:")
                    ? engine.call("inspect " + nameOf(container), INSPECT_TIMEOUT,
                            docker -> Objects.requireNonNullElse(
                                    docker.inspectContainerCmd(container.getId()).exec().getConfig().getImage(), ""))
                    : container.getImage();
        } catch (EngineApiException | ContainerRuntimeException e) {
            return container.getImage(); // One container that is gone or stuck must not hide the others.
        }
    }

    private List<Container> containers(Function<DockerClient, ListContainersCmd> request)
            throws ContainerRuntimeException, InterruptedException {
        return call("list containers", docker -> request.apply(docker).exec()).stream()
                .sorted(Comparator.comparing(DockerVolumeHost::nameOf)).toList();
    }

    private static String nameOf(Container container) {
        String[] names = Objects.requireNonNullElse(container.getNames(), new String[0]);
        return names.length == 0 ? container.getId() : names[0].replaceFirst("^/", "");
    }

    private static String label(Container container, String key) {
        return container.getLabels() == null ? "" : container.getLabels().getOrDefault(key, "");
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

    private <T> T call(String operation, Function<DockerClient, T> call)
            throws ContainerRuntimeException, InterruptedException {
        try {
            return engine.call(operation, REQUEST_TIMEOUT, call);
        } catch (EngineApiException e) {
            throw EngineErrors.infrastructure(e);
        }
    }
}
