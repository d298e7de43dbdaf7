package dev.mure.agent;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.v1.DeviceInventory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class HostDevicesTest {
    private static final DeviceInventory ENGINE = DeviceInventory.newBuilder().addRuntimes("runc").build();

    private final AtomicLong nanos = new AtomicLong();
    private final Path root;
    private final HostDevices devices;

    HostDevicesTest(@TempDir Path root) {
        this.root = root;
        this.devices = new HostDevices(root, nanos::get);
    }

    private void write(String path, String content) throws IOException {
        Files.createDirectories(root.resolve(path).getParent());
        Files.writeString(root.resolve(path), content);
    }

    private DeviceInventory inventory() {
        devices.setRequested(true);
        return devices.addTo(ENGINE).orElseThrow();
    }

    @Test
    void reportsNothingUnlessRequested() {
        assertThat(devices.addTo(ENGINE)).isEmpty();
    }

    @Test
    void listsDevicesLinksAndGpusButNoTerminals() throws IOException {
        for (String path : List.of("dev/bus/usb/001/002", "dev/ttyUSB0", "dev/tty7", "dev/pts/0", "dev/shm/a")) {
            write(path, "");
        }
        Files.createSymbolicLink(root.resolve("dev/zigbee"), Path.of("ttyUSB0"));
        write("proc/driver/nvidia/gpus/0000:01:00.0/information", "Model: \t A\nGPU UUID: \t GPU-1a-2b\n");

        assertThat(inventory()).isEqualTo(ENGINE.toBuilder()
                .addAllDevices(List.of("/dev/bus/usb/001/002", "/dev/ttyUSB0", "/dev/zigbee",
                        "/proc/driver/nvidia/gpus/0000:01:00.0", "GPU-1a-2b"))
                .build());
    }

    @Test
    void listsTheUsableGpusOfAServerThatHasNotUsedThemYet() throws IOException {
        write("proc/driver/nvidia/gpus/0000:01:00.0/information", "Model: \t\t A\nGPU Excluded:\t No\n");
        write("proc/driver/nvidia/gpus/0000:02:00.0/information", "GPU UUID: \t GPU-????????-????\n");
        write("proc/driver/nvidia/gpus/0000:03:00.0/information", "GPU UUID: \t GPU-3c\nGPU Excluded:\t Yes\n");

        assertThat(inventory().getDevicesList()).containsExactly("/proc/driver/nvidia/gpus/0000:01:00.0",
                "/proc/driver/nvidia/gpus/0000:02:00.0");
    }

    @Test
    void noticesANewDeviceAtTheNextScan() throws IOException {
        assertThat(inventory().getDevicesList()).isEmpty();
        write("dev/kvm", "");
        assertThat(inventory().getDevicesList()).isEmpty();

        nanos.addAndGet(Duration.ofSeconds(5).toNanos());

        assertThat(inventory().getDevicesList()).containsExactly("/dev/kvm");
    }

    @Test
    void reportsAPartialInventoryIfThereAreTooManyDevices() throws IOException {
        for (int i = 0; i <= HostDevices.MAX_DEVICES; i++) {
            write("dev/dm-" + i, "");
        }

        assertThat(inventory()).isEqualTo(ENGINE.toBuilder().setPartial(true).build());
    }
}
