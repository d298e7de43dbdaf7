package dev.mure.agent.volumes;

import dev.mure.agent.error.CodedError;
import dev.mure.agent.runtime.ContainerRef;
import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.runtime.VolumeHost;
import dev.mure.agent.runtime.VolumeHost.EngineVolume;
import dev.mure.agent.runtime.VolumeHost.VolumeUser;
import dev.mure.agent.runtime.VolumeMarker;
import dev.mure.agent.runtime.VolumeMarker.State;
import dev.mure.node.DurableFiles;
import dev.mure.v1.AdoptOrder;
import dev.mure.v1.Label;
import dev.mure.v1.MarkOrder;
import dev.mure.v1.VolumeOrder;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** This node's volumes, their markers, and the mirrors of moves. Markers change only under this object's lock. */
final class VolumeDirectories {

    private static final Logger log = LoggerFactory.getLogger(VolumeDirectories.class);

    private static final String MIRROR_VOLUME_LABEL = "dev.mure.mirror.volume";
    private static final int MIRROR_ID_CHARS = 20;
    private static final String PAUSE_PREFIX = "paused-";

    private final VolumeHost host;
    private final String nodeId;
    private final Path stateDirectory;
    private final Lock pauseLock = new ReentrantLock(true);

    VolumeDirectories(VolumeHost host, String nodeId, Path stateDirectory) {
        this.host = host;
        this.nodeId = nodeId;
        this.stateDirectory = stateDirectory;
    }

    VolumeHost host() {
        return host;
    }

    String nodeId() {
        return nodeId;
    }

    /** Returns a private directory, which exists once the node has had an order. */
    Path stateDirectory() throws IOException {
        return Files.createDirectories(stateDirectory,
                PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
    }

    /** Returns the directory of a volume; empty if there is no such volume. */
    Optional<Path> find(String volume) throws VolumeException, ContainerRuntimeException, InterruptedException {
        Optional<EngineVolume> found = host.find(volume);
        return found.isPresent() ? Optional.of(data(found.get())) : Optional.empty();
    }

    private Path get(String volume) throws VolumeException, ContainerRuntimeException, InterruptedException {
        return find(volume)
                .orElseThrow(() -> VolumeException.permanent("volume " + volume + " does not exist on this node"));
    }

    private static void requireCurrent(VolumeOrder order, VolumeMarker marker, long generation) throws VolumeException {
        Optional<CodedError> refusal = marker.refusal(order.getVolume(), generation);
        if (refusal.isPresent()) {
            throw VolumeException.permanent(refusal.get().text());
        }
    }

    private static Path data(EngineVolume volume) throws VolumeException {
        return volume.data().orElseThrow(() -> VolumeException.permanent("volume " + volume.name()
                + " has a driver or driver options: only plain local volumes can be moved and backed up"));
    }

    /** Returns the directory that a {@code serve} order offers, after checking that it has the expected data. */
    synchronized Path served(VolumeOrder order) throws IOException, ContainerRuntimeException, InterruptedException {
        if (order.getServe().getMirror()) {
            return completeMirror(order).data();
        }
        Path data = get(order.getVolume());
        VolumeMarker marker = VolumeMarker.read(data);
        requireCurrent(order, marker, order.getServe().getGeneration());
        if (marker.generation() == 0) {
            VolumeMarker.of(State.CURRENT, 1).write(data);
        }
        return data;
    }

    /** Returns a value that changes when other data takes the directory's place. */
    String identity(Path data) throws IOException {
        return nodeId + "/" + VolumeMarker.read(data).generation() + "/" + Mirror.inode(data);
    }

    /** Returns this node's tasks that can write to the volume. */
    List<VolumeUser> tasks(String volume) throws ContainerRuntimeException, InterruptedException {
        return host.users(volume).stream().filter(user -> user.nodeId().equals(nodeId)).toList();
    }

    void requireUnused(String volume) throws VolumeException, ContainerRuntimeException, InterruptedException {
        List<VolumeUser> users = host.users(volume);
        if (!users.isEmpty()) {
            String error = "volume " + volume + " is in use by container " + users.getFirst().name() + ": stop it";
            throw VolumeException.retryable(error);
        }
    }

    /** Marks a copy as outdated, or as current again. Never vouches for data that is not the expected copy. */
    synchronized void mark(VolumeOrder order) throws IOException, ContainerRuntimeException, InterruptedException {
        MarkOrder mark = order.getMark();
        Optional<Path> data = find(order.getVolume());
        VolumeMarker marker = data.isPresent() ? VolumeMarker.read(data.get()) : VolumeMarker.NONE;
        if (mark.getOutdated()) {
            if (data.isPresent() && marker.state() == State.CURRENT) {
                VolumeMarker.of(State.OUTDATED, marker.generation()).write(data.get());
            }
            return;
        }
        requireCurrent(order,
                marker.state() == State.OUTDATED ? VolumeMarker.of(State.CURRENT, marker.generation()) : marker,
                mark.getExpectedGeneration());
        VolumeMarker.of(State.CURRENT, mark.getGeneration()).write(get(order.getVolume()));
    }

    // --- Mirrors

    String mirrorName(VolumeOrder order) {
        byte[] key = String.join("/", nodeId, order.getOperationId(), order.getVolume())
                .getBytes(StandardCharsets.UTF_8);
        return "mure-mirror-" + UUID.nameUUIDFromBytes(key).toString().replace("-", "").substring(0, MIRROR_ID_CHARS);
    }

    boolean isMirror(EngineVolume volume) {
        return nodeId.equals(volume.labels().get(VolumeHost.MIRROR_LABEL));
    }

    /** Creates the order's mirror if it is missing. Fails if the mirror could never replace this node's volume. */
    Mirror mirror(VolumeOrder order) throws IOException, ContainerRuntimeException, InterruptedException {
        Optional<Path> replaced = find(order.getVolume()).filter(Files::exists);
        Path data = data(
                host.create(mirrorName(order),
                        Map.of(VolumeHost.MIRROR_LABEL, nodeId, MIRROR_VOLUME_LABEL, order.getVolume())));
        if (replaced.isPresent() && (Files.isSymbolicLink(replaced.get())
                || !Files.getAttribute(replaced.get(), "unix:dev").equals(Files.getAttribute(data, "unix:dev")))) {
            throw VolumeException.permanent(replaced.get() + " is a symbolic link or is on another file system, so it"
                    + " cannot be replaced: make it a plain directory, or choose another node");
        }
        return new Mirror(data);
    }

    private Mirror completeMirror(VolumeOrder order)
            throws IOException, ContainerRuntimeException, InterruptedException {
        Optional<Mirror> mirror = find(mirrorName(order)).map(Mirror::new);
        if (mirror.isEmpty() || mirror.get().completedBy().isEmpty() || !Files.isDirectory(mirror.get().data())) {
            throw VolumeException.permanent(
                    "the copy of volume " + order.getVolume() + " on this node is incomplete, or was deleted");
        }
        return mirror.get();
    }

    // --- Placeholders

    /** Returns the volume's directory. A missing volume is created as a placeholder. */
    synchronized Path findOrReserve(String volume, List<Label> labels)
            throws IOException, ContainerRuntimeException, InterruptedException {
        Optional<Path> existing = find(volume);
        if (existing.isPresent()) {
            return existing.get();
        }
        Map<String, String> values = new HashMap<>();
        labels.forEach(label -> values.put(label.getKey(), label.getValue()));
        Path data = data(host.create(volume, values));
        if (Mirror.isEmpty(data)) { // Otherwise a container has just created and filled it.
            new VolumeMarker(State.PLACEHOLDER, 0, nodeId, false, 0).write(data);
        }
        return data;
    }

    /** A placeholder's marker names its node in place of an operation. */
    boolean isPlaceholder(EngineVolume volume) {
        VolumeMarker marker = volume.data().map(VolumeDirectories::markerOrNone).orElse(VolumeMarker.NONE);
        return marker.state() == State.PLACEHOLDER && marker.operation().equals(nodeId);
    }

    /** Data with an unreadable marker counts as unknown data, which is never deleted. */
    private static VolumeMarker markerOrNone(Path data) {
        try {
            return VolumeMarker.read(data);
        } catch (IOException e) {
            log.debug("Cannot read the marker of {}", data, e);
            return VolumeMarker.NONE;
        }
    }

    /**
     * Deletes a volume if it is a placeholder that no order needs.
     *
     * @param force true to turn a placeholder that containers still mount into an ordinary empty volume, because
     *     each task that is refused on it leaves one more container
     */
    synchronized void deletePlaceholder(String volume, BooleanSupplier isNeeded, boolean force)
            throws IOException, ContainerRuntimeException, InterruptedException {
        Optional<EngineVolume> found = host.find(volume).filter(this::isPlaceholder);
        if (found.isEmpty() || isNeeded.getAsBoolean()) {
            return;
        }
        try {
            host.delete(volume);
        } catch (ContainerRuntimeException e) {
            if (!force || !host.users(volume).isEmpty()) {
                throw e;
            }
            ToolProcess.run(data(found.get()), "find", ".", "-xdev", "-mindepth", "1", "-delete");
            VolumeMarker.delete(data(found.get()));
        }
    }

    // --- Adoption

    /**
     * Replaces the volume's directory with the mirror, and returns true if previous data was set aside. The marker
     * records the decisions first, so that a repetition after a crash continues with the next step.
     */
    synchronized boolean adopt(VolumeOrder order) throws IOException, ContainerRuntimeException, InterruptedException {
        AdoptOrder adopt = order.getAdopt();
        Path data = findOrReserve(order.getVolume(), adopt.getLabelsList());
        VolumeMarker marker = markerOrNone(data);
        boolean begun = marker.operation().equals(order.getOperationId());
        if (begun && marker.state() == State.CURRENT) {
            return marker.setAside();
        }
        if (!begun || !Files.exists(data) || Mirror.inode(data) != marker.inode()) {
            Mirror mirror = completeMirror(order);
            requireUnused(order.getVolume());
            if (!begun) {
                marker = new VolumeMarker(State.ADOPTING, marker.generation(), order.getOperationId(),
                        marker.state() != State.PLACEHOLDER && !Mirror.isEmpty(data), Mirror.inode(mirror.data()));
                marker.write(data);
            }
            if (!Mirror.isEmpty(data)) {
                // The content of a placeholder is deleted with the mirror's volume.
                rename(data, marker.setAside()
                        ? setAsideDirectory(adopt.getSetAsideAs())
                        : mirror.data().resolveSibling("discarded-" + UUID.randomUUID()));
            }
            rename(mirror.data(), data);
        }
        new VolumeMarker(State.CURRENT, adopt.getGeneration(), order.getOperationId(), marker.setAside(), 0)
                .write(data);
        return marker.setAside();
    }

    private Path setAsideDirectory(String volume) throws IOException, ContainerRuntimeException, InterruptedException {
        VolumeOrderRunner.requireValidName(volume);
        Path data = data(host.create(volume, Map.of()));
        if (!Mirror.isEmpty(data)) {
            throw VolumeException.permanent("volume " + volume + " is in the way of the previous data: remove it");
        }
        return data;
    }

    /** Renames a directory durably. The target may be an empty directory. */
    private static void rename(Path from, Path to) throws IOException {
        Files.move(from, to, StandardCopyOption.ATOMIC_MOVE);
        DurableFiles.sync(DurableFiles.directoryOf(to));
        DurableFiles.sync(DurableFiles.directoryOf(from));
    }

    // --- Pauses

    /**
     * Is held during a pause, and while a command starts in a task. The volumes of one task are often due together, and
     * a paused container can neither be paused again nor start a command.
     */
    Lock pauseLock() {
        return pauseLock;
    }

    /** Records a pause in a file, in case its guard is killed together with the agent. The caller deletes the file. */
    Path recordPause(List<ContainerRef> containers) throws IOException {
        return Files.write(stateDirectory().resolve(PAUSE_PREFIX + UUID.randomUUID()),
                containers.stream().map(ContainerRef::id).toList());
    }

    /** Returns the records of pauses that no agent has ended. */
    List<Path> recordedPauses() throws IOException {
        try (Stream<Path> files = Files.list(stateDirectory())) {
            return files.filter(file -> file.getFileName().toString().startsWith(PAUSE_PREFIX)).toList();
        }
    }
}
