package dev.mure.spec.placement;

import dev.mure.node.DeviceNames;
import dev.mure.spec.ContainerPaths;
import dev.mure.spec.host.DeviceText;
import dev.mure.v1.ContainerSpec;
import dev.mure.v1.DeviceInventory;
import dev.mure.v1.DeviceMapping;
import dev.mure.v1.DeviceRequest;
import dev.mure.v1.Node;
import dev.mure.v1.Revision;
import dev.mure.v1.TaskSpec;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * The devices and the OCI runtime that a node must have for a task. Anything that inventories do not cover is assumed
 * to be present, and is left to the engine to check.
 */
public record RequiredDevices(List<DeviceMapping> devices, List<DeviceRequest> requests, String runtime) {
    public static final RequiredDevices NONE = new RequiredDevices(List.of(), List.of(), "");
    private static final Pattern NVIDIA_GPU = Pattern.compile("/dev/nvidia\\d+");
    private static final Pattern GPU_INDEX = Pattern.compile("\\d{1,4}");
    private static final String UUID_PREFIX = "GPU-";
    private static final String AMD_COMPUTE_DEVICE = "/dev/kfd";

    public static RequiredDevices of(Revision revision) {
        return of(revision.getTask());
    }

    public static RequiredDevices of(TaskSpec task) {
        ContainerSpec container = task.getContainer();
        return new RequiredDevices(container.getDevicesList(), container.getDeviceRequestsList(),
                container.getRuntime());
    }

    public boolean isMetBy(Node node) {
        return firstUnmetBy(node).isEmpty();
    }

    /** True if the node has reported its devices and lacks one. A node has no report right after its agent starts. */
    public boolean isKnownToBeUnmetBy(Node node) {
        return node.getDescription().hasDevices() && !isMetBy(node);
    }

    /** Describes the first requirement that the node does not meet, for example {@code no device /dev/kvm}. */
    public Optional<String> firstUnmetBy(Node node) {
        if (devices.isEmpty() && requests.isEmpty() && runtime.isEmpty()) {
            return Optional.empty();
        }
        if (!node.getDescription().hasDevices()) {
            return Optional.of("no devices reported");
        }
        DeviceInventory inventory = node.getDescription().getDevices();
        if (!hasRuntime(inventory)) {
            return Optional.of("no runtime " + runtime);
        }
        if (inventory.getPartial()) {
            return Optional.empty();
        }
        List<String> present = inventory.getDevicesList();
        return firstMissing(devices.stream().map(DeviceMapping::getSource).toList(), present)
                .or(() -> requests.stream().flatMap(request -> unmet(request, present).stream()).findFirst());
    }

    /** Engines run a containerd shim, such as {@code io.containerd.kata.v2}, without having it in their list. */
    private boolean hasRuntime(DeviceInventory inventory) {
        return runtime.isEmpty() || runtime.contains(".") || inventory.getRuntimesList().contains(runtime);
    }

    private static Optional<String> firstMissing(List<String> required, List<String> present) {
        return required.stream().filter(device -> !hasDevice(device, present)).findFirst()
                .map(device -> "no device " + device);
    }

    private static boolean hasDevice(String device, List<String> present) {
        if (DeviceNames.isCdi(device)) {
            return present.contains(device);
        }
        String path = ContainerPaths.normalize(device);
        String directory = path + '/';
        return !DeviceNames.isListed(path)
                || present.stream().anyMatch(candidate -> candidate.equals(path) || candidate.startsWith(directory));
    }

    private static Optional<String> unmet(DeviceRequest request, List<String> present) {
        boolean gpu = request.getCapabilitiesList().contains(DeviceText.GPU);
        return switch (request.getDriver()) {
            case "cdi" -> firstMissing(request.getDeviceIdsList(), present);
            case "amd" -> firstMissing(List.of(AMD_COMPUTE_DEVICE), present);
            case "nvidia" -> missingNvidiaGpus(request, present);
            case "" -> gpu ? missingNvidiaGpus(request, present) : Optional.empty();
            default -> Optional.empty();
        };
    }

    private static Optional<String> missingNvidiaGpus(DeviceRequest request, List<String> present) {
        long inDriver = countWithPrefix(DeviceNames.NVIDIA_GPUS, present);
        // Without the driver's list, the device files are counted.
        long gpus = inDriver > 0 ? inDriver : present.stream().filter(NVIDIA_GPU.asMatchPredicate()).count();
        if (gpus == 0) {
            return Optional.of("no NVIDIA GPU");
        }
        if (gpus < request.getCount()) {
            return Optional.of("only " + gpus + " of " + request.getCount() + " GPUs");
        }
        return request.getDeviceIdsList().stream().filter(id -> !hasGpu(id, gpus, present)).findFirst()
                .map(id -> "no GPU " + id);
    }

    /**
     * A UUID may be abbreviated, and may belong to a GPU whose UUID the driver has not read yet. Inventories do not
     * list the partitions of a GPU.
     */
    private static boolean hasGpu(String id, long gpus, List<String> present) {
        if (GPU_INDEX.matcher(id).matches()) {
            return Integer.parseInt(id) < gpus;
        }
        return !id.startsWith(UUID_PREFIX) || countWithPrefix(id, present) > 0
                || countWithPrefix(UUID_PREFIX, present) < countWithPrefix(DeviceNames.NVIDIA_GPUS, present);
    }

    private static long countWithPrefix(String prefix, List<String> present) {
        return present.stream().filter(device -> device.startsWith(prefix)).count();
    }
}
