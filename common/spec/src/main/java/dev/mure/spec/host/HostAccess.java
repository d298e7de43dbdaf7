package dev.mure.spec.host;

import dev.mure.v1.ContainerSpec;
import dev.mure.v1.LifecycleHook;
import dev.mure.v1.MountOrBuilder;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.TaskSpec;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Defines the settings that grant access to the host, which take effect only if the cluster has them enabled. */
public final class HostAccess {
    public static final String ENABLE_COMMAND = "mure swarm update --host-access";
    private static final String HOST = "host";

    private HostAccess() {}

    /** Lists the settings of a task that grant host access, such as {@code privileged} and {@code pid host}. */
    public static List<String> settings(TaskSpec task) {
        ContainerSpec container = task.getContainer();
        List<String> settings = new ArrayList<>();
        if (container.getPrivileged()) {
            settings.add("privileged");
        }
        if (task.getPreStopList().stream().anyMatch(LifecycleHook::getPrivileged)) {
            settings.add("privileged in pre_stop");
        }
        if (container.getPidMode().equals(HOST)) {
            settings.add("pid host");
        }
        if (container.getIpcMode().equals(HOST)) {
            settings.add("ipc host");
        }
        // Any runtime counts: it may add devices, or replace a sandbox that is the engine's default.
        if (!container.getRuntime().isEmpty()) {
            settings.add("runtime " + container.getRuntime());
        }
        container.getSecurityOptionsList().stream().filter(SecurityOptions::grantsHostAccess)
                .map(option -> SecurityOptions.abbreviate(SecurityOptions.normalize(option))).forEach(settings::add);
        container.getDevicesList().forEach(device -> settings.add("device " + device.getSource()));
        container.getDeviceRequestsList().forEach(request -> settings
                .add(request.getCapabilitiesList().contains(DeviceText.GPU) ? "gpus" : "reserved devices"));
        container.getMountsList().stream().filter(HostAccess::relabels).forEach(
                mount -> settings.add(':' + mount.getBindOptions().getSelinux() + " of " + mount.getTarget()));
        return settings;
    }

    /**
     * Lists the settings that must not be dropped from a request: profiles and runtimes protect the host, and a task
     * does not work as meant without its devices or privileges. Dropping any other one only makes the task stricter.
     */
    public static List<String> essentialSettings(TaskSpec task) {
        ContainerSpec container = task.getContainer();
        return settings(TaskSpec.newBuilder().addAllPreStop(task.getPreStopList())
                .setContainer(ContainerSpec.newBuilder()
                        .setPrivileged(container.getPrivileged())
                        .setRuntime(container.getRuntime())
                        .addAllSecurityOptions(
                                container.getSecurityOptionsList().stream().filter(SecurityOptions::isProfile).toList())
                        .addAllDevices(container.getDevicesList())
                        .addAllDeviceRequests(container.getDeviceRequestsList()))
                .build());
    }

    public static boolean isRequested(TaskSpec task) {
        return !settings(task).isEmpty();
    }

    /** Returns the spec without the settings that grant host access. */
    public static ServiceSpec removeFrom(ServiceSpec spec) {
        if (!isRequested(spec.getTask())) {
            return spec;
        }
        ServiceSpec.Builder confined = spec.toBuilder();
        ContainerSpec.Builder container = confined.getTaskBuilder().getContainerBuilder();
        List<String> confiningOptions = container.getSecurityOptionsList().stream()
                .filter(option -> !SecurityOptions.grantsHostAccess(option)).toList();
        container.clearPrivileged().clearRuntime().clearDevices().clearDeviceRequests()
                .clearSecurityOptions().addAllSecurityOptions(confiningOptions);
        if (container.getPidMode().equals(HOST)) {
            container.clearPidMode();
        }
        if (container.getIpcMode().equals(HOST)) {
            container.clearIpcMode();
        }
        container.getMountsBuilderList().stream().filter(HostAccess::relabels)
                .forEach(mount -> mount.getBindOptionsBuilder().clearSelinux());
        confined.getTaskBuilder().getPreStopBuilderList().forEach(LifecycleHook.Builder::clearPrivileged);
        return confined.build();
    }

    /** Returns the warning for a task whose settings are dropped; empty if it requests no host access. */
    public static Optional<String> warning(TaskSpec task) {
        List<String> settings = settings(task);
        return settings.isEmpty()
                ? Optional.empty()
                : Optional.of("runs without " + String.join(", ", settings) + ", because host access is disabled:"
                        + " an admin enables it with '" + ENABLE_COMMAND + "'; then apply these settings again");
    }

    private static boolean relabels(MountOrBuilder mount) {
        return !mount.getBindOptions().getSelinux().isEmpty();
    }
}
