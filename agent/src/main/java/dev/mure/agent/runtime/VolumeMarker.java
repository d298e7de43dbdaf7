package dev.mure.agent.runtime;

import dev.mure.agent.error.CodedError;
import dev.mure.node.DurableFiles;
import dev.mure.v1.Assignment;
import dev.mure.v1.ErrorReason.Code;
import dev.mure.v1.Mount;
import dev.mure.v1.VolumeGeneration;
import java.io.IOException;
import java.io.StringReader;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Locale;
import java.util.Optional;
import java.util.Properties;

/**
 * The file beside a volume's data that says whether a task may start on it. The engine deletes it with the volume.
 *
 * @param operation the move or restore that brought the data; empty if none did
 * @param setAside true if that operation has moved, or is moving, the previous data to another volume
 * @param inode while adopting, the inode of the directory that is to become the volume's data
 */
public record VolumeMarker(State state, long generation, String operation, boolean setAside, long inode) {

    /** Stands for a volume without a marker. */
    public static final VolumeMarker NONE = of(State.CURRENT, 0);

    static final String LOST = "has lost its data on this node: it was deleted or recreated";

    private static final String FILE_NAME = "mure-marker";

    /** The meaning of the volume's content. */
    public enum State {
        CURRENT,
        /** Another node has newer data. */
        OUTDATED,
        /** The volume exists only so that containers can be created before the data arrives. */
        PLACEHOLDER,
        /** A mirror is replacing the data. */
        ADOPTING
    }

    public static VolumeMarker of(State state, long generation) {
        return new VolumeMarker(state, generation, "", false, 0);
    }

    /** Reads the marker beside a data directory. */
    public static VolumeMarker read(Path data) throws IOException {
        Path file = data.resolveSibling(FILE_NAME);
        try {
            Properties values = new Properties();
            values.load(new StringReader(Files.readString(file)));
            return new VolumeMarker(State.valueOf(values.getProperty("state", "").toUpperCase(Locale.ROOT)),
                    Long.parseLong(values.getProperty("generation", "")), values.getProperty("operation", ""),
                    Boolean.parseBoolean(values.getProperty("set-aside")),
                    Long.parseLong(values.getProperty("inode", "0")));
        } catch (NoSuchFileException e) {
            return NONE;
        } catch (IllegalArgumentException e) {
            throw new IOException(file + " is corrupt", e);
        }
    }

    /** Writes the marker beside a data directory, atomically and durably. */
    public void write(Path data) throws IOException {
        DurableFiles.replace(data.resolveSibling(FILE_NAME),
                "state=" + state.name().toLowerCase(Locale.ROOT) + "\ngeneration=" + generation + "\noperation="
                        + operation + "\nset-aside=" + setAside + "\ninode=" + inode + "\n");
    }

    public static void delete(Path data) throws IOException {
        Files.deleteIfExists(data.resolveSibling(FILE_NAME));
    }

    /** Returns why the data is not that of the expected generation; empty if it is. */
    public Optional<CodedError> refusal(String volume, long expected) {
        String reason = switch (state) {
            case OUTDATED -> "is outdated on this node: its data was moved or restored to another node";
            case PLACEHOLDER, ADOPTING -> "has no data on this node yet: a move or restore has not finished";
            case CURRENT -> {
                if (generation >= expected) {
                    yield "";
                }
                yield generation == 0
                        ? LOST
                        : "has older data on this node than the cluster expects: generation " + generation + ", not "
                                + expected;
            }
        };
        Code code = state == State.OUTDATED ? Code.VOLUME_OUTDATED : Code.VOLUME_DATA_MISSING;
        return reason.isEmpty()
                ? Optional.empty()
                : Optional.of(new CodedError(code, volume, "volume " + volume + " " + reason));
    }

    /** Checks that a task may start on its volumes. */
    public static void requireCurrent(ContainerRuntime runtime, Assignment task)
            throws ContainerRuntimeException, InterruptedException {
        Optional<VolumeHost> host = runtime.volumeHost();
        for (Mount mount : task.getSpec().getContainer().getMountsList()) {
            if (host.isEmpty() || mount.getType() != Mount.Type.VOLUME || mount.getSource().isEmpty()) {
                continue;
            }
            Optional<CodedError> refusal =
                    check(host.get(), mount.getSource(), expectedGeneration(task, mount.getSource()));
            if (refusal.isPresent()) {
                throw new ContainerRuntimeException(ContainerRuntimeException.Kind.INFRASTRUCTURE, refusal.get());
            }
        }
    }

    static long expectedGeneration(Assignment task, String volume) {
        return task.getVolumeGenerationsList().stream().filter(assigned -> assigned.getVolume().equals(volume))
                .mapToLong(VolumeGeneration::getGeneration).findFirst().orElse(0);
    }

    private static Optional<CodedError> check(VolumeHost host, String volume, long expected)
            throws ContainerRuntimeException, InterruptedException {
        Optional<Path> data = host.find(volume).flatMap(VolumeHost.EngineVolume::data);
        String problem = host.problem();
        try {
            VolumeMarker marker = data.isPresent() ? read(data.get()) : NONE;
            if (problem.isEmpty() || !marker.equals(NONE)) {
                return marker.refusal(volume, expected);
            }
        } catch (IOException e) {
            if (problem.isEmpty()) {
                return Optional.of(unreadable(volume, String.valueOf(e.getMessage())));
            }
        }
        // An agent that cannot reach the volumes has never marked one.
        return expected == 0 ? Optional.empty() : Optional.of(unreadable(volume, problem));
    }

    private static CodedError unreadable(String volume, String problem) {
        return new CodedError(Code.VOLUME_MARKER_UNREADABLE, volume,
                "volume " + volume + " cannot be checked on this node: " + problem);
    }
}
