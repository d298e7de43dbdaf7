package dev.mure.agent;

import dev.mure.node.Deadline;
import dev.mure.node.DeviceNames;
import dev.mure.v1.DeviceInventory;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.LongSupplier;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Lists this host's devices for the scheduler, but only while the managers request it. Thread-safe. */
final class HostDevices {
    /** Bounds the size of a node in the cluster state. */
    static final int MAX_DEVICES = 1_000;
    private static final Duration SCAN_INTERVAL = Duration.ofSeconds(5);
    /** Deep enough for {@code /dev/bus/usb/001/002}. */
    private static final int MAX_DEPTH = 5;
    private static final Pattern GPU_UUID = Pattern.compile("(?m)^GPU UUID:\\s*(GPU-[0-9a-f-]+)");
    private static final Pattern GPU_EXCLUDED = Pattern.compile("(?m)^GPU Excluded:\\s*Yes");

    private final Path root;
    private final LongSupplier nanoTime;
    private volatile boolean requested;
    private List<String> devices = List.of();
    private Deadline nextScan;

    /**
     * @param root the directory that contains {@code dev} and {@code proc}
     */
    HostDevices(Path root, LongSupplier nanoTime) {
        this.root = root;
        this.nanoTime = nanoTime;
        this.nextScan = Deadline.after(Duration.ZERO, nanoTime);
    }

    void setRequested(boolean requested) {
        this.requested = requested;
    }

    /** Returns the engine's inventory with the host's devices added; empty unless it is requested. */
    Optional<DeviceInventory> addTo(DeviceInventory engine) {
        if (!requested) {
            return Optional.empty();
        }
        List<String> all = Stream.concat(engine.getDevicesList().stream(), cachedDevices().stream()).sorted().toList();
        boolean partial = engine.getPartial() || all.size() > MAX_DEVICES;
        // The scheduler ignores the devices of a partial inventory.
        return Optional.of(engine.toBuilder().setPartial(partial).clearDevices()
                .addAllDevices(partial ? List.of() : all).build());
    }

    private synchronized List<String> cachedDevices() {
        if (nextScan.isExpired()) {
            devices = Stream.concat(devicePaths(root.resolve("dev"), MAX_DEPTH), nvidiaGpus()).toList();
            nextScan = Deadline.after(SCAN_INTERVAL, nanoTime);
        }
        return devices;
    }

    /** Includes symbolic links, because stable names such as {@code /dev/serial/by-id/…} are links. */
    private Stream<String> devicePaths(Path directory, int depth) {
        return list(directory).stream().flatMap(entry -> {
            String name = "/" + root.relativize(entry);
            if (!DeviceNames.isListed(name)) {
                return Stream.empty();
            }
            if (Files.isDirectory(entry, LinkOption.NOFOLLOW_LINKS)) {
                return depth > 1 ? devicePaths(entry, depth - 1) : Stream.empty();
            }
            return Stream.of(name);
        });
    }

    /** Returns the driver's directory for each usable GPU, and its UUID, which may be unknown until the first use. */
    private Stream<String> nvidiaGpus() {
        List<String> names = new ArrayList<>();
        for (Path gpu : list(root.resolve(DeviceNames.NVIDIA_GPUS.substring(1)))) {
            String information = read(gpu.resolve("information"));
            if (!GPU_EXCLUDED.matcher(information).find()) {
                names.add(DeviceNames.NVIDIA_GPUS + gpu.getFileName());
                GPU_UUID.matcher(information).results().forEach(match -> names.add(match.group(1)));
            }
        }
        return names.stream();
    }

    /** Ignores errors, because a device may be unplugged at any time. */
    private static List<Path> list(Path directory) {
        try (Stream<Path> entries = Files.list(directory)) {
            return entries.toList();
        } catch (IOException | UncheckedIOException e) {
            return List.of();
        }
    }

    private static String read(Path file) {
        try {
            return Files.readString(file, StandardCharsets.ISO_8859_1);
        } catch (IOException e) {
            return "";
        }
    }
}
