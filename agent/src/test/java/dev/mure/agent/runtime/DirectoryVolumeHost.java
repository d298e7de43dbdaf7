package dev.mure.agent.runtime;

import dev.mure.agent.runtime.VolumeHost.ContainerPause;
import dev.mure.agent.runtime.VolumeHost.EngineVolume;
import dev.mure.agent.runtime.VolumeHost.VolumeUser;
import dev.mure.v1.ForeignWriter;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongPredicate;
import java.util.stream.Stream;

/** Volumes in a directory, laid out as Docker's {@code local} driver does. It has no containers to pause. */
public final class DirectoryVolumeHost implements VolumeHost {

    public final Map<String, List<VolumeUser>> users = new ConcurrentHashMap<>();
    /** The volumes that a stopped container mounts, which cannot be deleted. */
    public final Set<String> mounted = ConcurrentHashMap.newKeySet();
    public final Set<String> withDriverOptions = ConcurrentHashMap.newKeySet();
    public volatile String problem = "";
    public volatile LongPredicate pausedSince = _ -> false;

    private final Path directory;
    private final Map<String, Map<String, String>> labels = new ConcurrentHashMap<>();

    public DirectoryVolumeHost(Path directory) throws IOException {
        this.directory = Files.createDirectories(directory);
    }

    public Path data(String name) {
        return directory.resolve(name).resolve("_data");
    }

    public List<String> names() {
        return labels.keySet().stream().sorted().toList();
    }

    @Override
    public String problem() {
        return problem;
    }

    @Override
    public String containerRoot() {
        return "";
    }

    @Override
    public Path directory() {
        return directory;
    }

    @Override
    public Optional<EngineVolume> find(String name) {
        return Optional.ofNullable(labels.get(name)).map(found -> new EngineVolume(name,
                withDriverOptions.contains(name) ? Optional.empty() : Optional.of(data(name)), found));
    }

    @Override
    public List<EngineVolume> list() {
        return names().stream().flatMap(name -> find(name).stream()).toList();
    }

    @Override
    public synchronized EngineVolume create(String name, Map<String, String> values) {
        try {
            if (!labels.containsKey(name)) {
                Files.createDirectories(data(name));
                labels.put(name, values);
            }
            return find(name).orElseThrow();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public synchronized void delete(String name) throws ContainerRuntimeException {
        if (mounted.contains(name)) {
            throw new ContainerRuntimeException(ContainerRuntimeException.Kind.INFRASTRUCTURE, "volume is in use");
        }
        if (labels.containsKey(name)) {
            try (Stream<Path> files = Files.walk(directory.resolve(name))) {
                for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                    Files.delete(file);
                }
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
            labels.remove(name);
        }
    }

    @Override
    public List<VolumeUser> users(String name) {
        return users.getOrDefault(name, List.of());
    }

    @Override
    public List<ForeignMount> foreignMounts(String nodeId) {
        return users.keySet().stream().flatMap(source -> users(source).stream()
                .filter(user -> !user.nodeId().equals(nodeId))
                .map(user -> new ForeignMount(ForeignWriter.newBuilder().setName(user.name()).build(), source)))
                .toList();
    }

    @Override
    public ContainerPause pause(List<ContainerRef> containers, Duration limit) {
        throw new UnsupportedOperationException("pauses are tested on a real engine");
    }

    @Override
    public void resume(String containerId) {
        throw new UnsupportedOperationException("pauses are tested on a real engine");
    }

    @Override
    public boolean wasPausedSince(ContainerRef container, long nanoTime) {
        return pausedSince.test(nanoTime);
    }
}
