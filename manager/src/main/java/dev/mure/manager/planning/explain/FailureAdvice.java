package dev.mure.manager.planning.explain;

import dev.mure.manager.planning.explain.Remediation.Advice;
import dev.mure.manager.planning.rollout.Rollback;
import dev.mure.manager.planning.scheduler.ResourceShortage;
import dev.mure.manager.state.spec.ExpandedSpec;
import dev.mure.manager.state.spec.TaskNetworks;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.node.ShellQuoting;
import dev.mure.node.registry.RegistryName;
import dev.mure.spec.MountText;
import dev.mure.spec.SharedMemory;
import dev.mure.spec.placement.Platforms;
import dev.mure.v1.Action;
import dev.mure.v1.Mount;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import dev.mure.v1.TaskSpec;
import dev.mure.v1.TaskState;
import java.util.List;
import java.util.Optional;

/** Builds advice for failed tasks, by kind of failure. */
final class FailureAdvice {

    private final ClusterState state;
    private final PortAdvice portAdvice;

    FailureAdvice(ClusterState state, PortAdvice portAdvice) {
        this.state = state;
        this.portAdvice = portAdvice;
    }

    Advice advise(ProblemKind problem, Task failed) {
        Service service = state.service(failed.getServiceId()).orElseGet(Service::getDefaultInstance);
        return specificAdvice(problem, failed, service)
                .orElseGet(
                        () -> new Advice(
                                "wait for the next attempt; the agent's log on " + nodeName(failed) + " has details",
                                "journalctl -u mure-agent"));
    }

    Optional<Advice> specificAdvice(ProblemKind problem, Task failed, Service service) {
        String name = service.getName();
        TaskSpec spec = ExpandedSpec.of(state, failed);
        String update = "mure service update ";
        String registry = RegistryName.of(spec.getContainer().getImage());
        return Optional.ofNullable(switch (problem) {
            case REGISTRY_LOGIN_MISSING,
                    REGISTRY_LOGIN_REFUSED ->
                    new Advice("log in on this machine, and send the credentials to the swarm",
                            RegistryName.loginCommand(registry) + " && " + update
                                    + "--with-registry-auth " + name);
            case REGISTRY_BUSY ->
                    new Advice("wait: the pull is retried automatically, and running tasks are unaffected; some"
                            + " registries raise the limit if you log in and send the credentials with 'mure service"
                            + " update --with-registry-auth " + name
                            + "'", "");
            case REGISTRY_UNREACHABLE ->
                    new Advice("wait; if the registry is up, check on " + nodeName(failed) + " why it is unreachable",
                            "docker pull " + ShellQuoting.quote(spec.getContainer().getImage()));
            case IMAGE_UNREACHABLE -> ImageCauses.pushAdvice("wait for a node that has a copy, or ",
                    spec.getContainer().getImage(), name);
            case REGISTRY_WITHOUT_TLS -> new Advice(
                    "give the registry a certificate, or on every node add \"insecure-registries\": [\"" + registry
                            + "\"] to /etc/docker/daemon.json and reload the engine",
                    "systemctl reload docker");
            case REGISTRY_UNTRUSTED -> new Advice(
                    "on every node, install the registry's CA certificate; 'insecure-registries' in"
                            + " /etc/docker/daemon.json skips the check instead",
                    "install -D -m 644 FILE " + ShellQuoting.quote("/etc/docker/certs.d/" + registry + "/ca.crt"));
            case SHM_FULL -> new Advice("its output says that /dev/shm is full: increase its size",
                    update + "--shm-size " + formatBytes(2 * SharedMemory.size(spec.getContainer())) + ' ' + name);
            case DISK_FULL -> hasEngine(failed)
                    ? new Advice("free disk space on " + nodeName(failed) + ", for example with this command",
                            "docker image prune --all")
                    : new Advice(
                            "free disk space on " + nodeName(failed) + "; run this there to see which disk is full",
                            "df -h");
            case PORT_TAKEN_BY_OTHERS -> spec.getPortsList()
                    .stream()
                    .filter(port -> port.getPublishedPort() != 0)
                    .findFirst()
                    .map(port -> new Advice(
                            "stop the process on " + nodeName(failed) + " that uses the port, or publish another",
                            portAdvice.moveCommand(port, name)))
                    .orElse(null);
            case MOUNT_REFUSED -> spec.getContainer()
                    .getMountsList()
                    .stream()
                    .filter(mount -> mount.getType() == Mount.Type.BIND)
                    .findFirst()
                    .map(mount -> new Advice("on " + nodeName(failed) + ", create the directory",
                            "mkdir -p " + ShellQuoting.quote(mount.getSource())))
                    .orElseGet(
                            () -> new Advice("fix the mount", update + "--mount-rm TARGET --mount-add MOUNT " + name));
            case VOLUME_DIFFERS -> spec.getContainer()
                    .getMountsList()
                    .stream()
                    .filter(mount -> failed.getStatus().getError().startsWith("volume " + mount.getSource() + " is "))
                    .findFirst()
                    .map(mount -> new Advice("give the volume with the new options another name",
                            update + "--mount-rm " + ShellQuoting.quote(mount.getTarget()) + " --mount-add "
                                    + ShellQuoting.quote(
                                            MountText.of(mount.toBuilder().setSource(mount.getSource() + "-2").build()))
                                    + ' ' + name))
                    .orElse(null);
            case VOLUME_REFUSED -> new MoveCauses(state).adviseOnRefusal(failed);
            case FILE_MISSING ->
                    new Advice("create it again, then update the service to use the new one",
                            recreateFileCommand(failed, name));
            case OUT_OF_MEMORY -> memoryAdvice(spec, name);
            case PROGRAM_KILLED -> new Advice(
                    "if the machine ran out of memory, the kernel log on " + nodeName(failed)
                            + " shows the killed process",
                    "journalctl -k | grep -i 'out of memory'");
            case IMAGE_MISSING, COMMAND_MISSING, EXEC_FORMAT_ERROR, UNHEALTHY, PROGRAM_ENDED ->
                    rollbackAdvice(service, failed).orElseGet(() -> switch (problem) {
                        case IMAGE_MISSING -> new Advice("push that image, or specify one that the registry has",
                                update + "--image IMAGE " + name)
                                .withAction(Action.Kind.UPDATE_IMAGE, service);
                        case COMMAND_MISSING ->
                                new Advice("specify a command that exists in the image",
                                        update + "--entrypoint COMMAND " + name);
                        case EXEC_FORMAT_ERROR -> new Advice("build the image and its programs for "
                                + state.node(failed.getNodeId())
                                        .map(node -> Platforms.formatNodePlatforms(List.of(node)))
                                        .orElse("the node's platform")
                                + " ('docker build --platform'), and start its scripts with #!",
                                update + "--image IMAGE " + name)
                                .withAction(Action.Kind.UPDATE_IMAGE, service);
                        case UNHEALTHY -> healthAdvice(service, spec, failed);
                        default -> failed.getStatus().getState() == TaskState.TASK_STATE_COMPLETE
                                ? new Advice(
                                        "if it is meant to exit, change the restart condition; otherwise fix what makes it exit",
                                        update + "--restart-condition on-failure " + name)
                                : new Advice("fix the error in its last output, in the image or the service's options",
                                        update + "--image IMAGE " + name)
                                        .withAction(Action.Kind.UPDATE_IMAGE, service);
                    });
            default -> null;
        });
    }

    private static Advice healthAdvice(Service service, TaskSpec spec, Task failed) {
        return HealthCheckCauses.advice(service, failed).orElseGet(() -> new Advice(peerHint(service, spec)
                + "fix the cause of the failed health check; if the program is just slow to start, give it more time",
                "mure service update --health-start-period 1m " + service.getName()));
    }

    /**
     * Returns a hint for replicas that discover each other by a DNS name that resolves only to healthy tasks. A longer
     * start period does not break that deadlock.
     */
    private static String peerHint(Service service, TaskSpec spec) {
        String name = service.getName();
        boolean hasSeveralTasks = service.hasGlobal() || service.getReplicated().getReplicas() > 1;
        return hasSeveralTasks && !TaskNetworks.of(spec).isEmpty()
                ? "if the tasks must find each other first, have them call " + name + ".1, " + name + ".2 and so on: "
                        + name + " and tasks." + name + " resolve to healthy tasks only; otherwise "
                : "";
    }

    private boolean hasEngine(Task task) {
        return state.node(task.getNodeId()).filter(node -> node.getDescription().getRuntime().equals("process"))
                .isEmpty();
    }

    /** Recommends a rollback if an earlier revision worked, so that the failure can be fixed without time pressure. */
    private Optional<Advice> rollbackAdvice(Service service, Task failed) {
        return failed.getRevision() == service.getRevision()
                ? Rollback.target(state, service)
                        .map(target -> Remediation.rollBack(state, service, target, ", which worked"))
                : Optional.empty();
    }

    private static Advice memoryAdvice(TaskSpec spec, String service) {
        long limit = spec.getResources().getLimits().getMemoryBytes();
        return limit > 0
                ? new Advice("raise the memory limit",
                        "mure service update --limit-memory " + formatBytes(2 * limit) + ' ' + service)
                : new Advice("reserve the memory it needs, so that it is scheduled on a node with enough capacity",
                        "mure service update --reserve-memory BYTES " + service);
    }

    private static String formatBytes(long count) {
        return new ResourceShortage(ResourceShortage.Resource.MEMORY, count, 0).format(count);
    }

    private static String recreateFileCommand(Task failed, String service) {
        String[] tokens = failed.getStatus().getError().split(" ", 3);
        return "mure " + tokens[0] + " create " + tokens[1] + " FILE && mure service update --" + tokens[0] + "-rm "
                + tokens[1] + " --"
                + tokens[0] + "-add " + tokens[1] + ' ' + service;
    }

    private String nodeName(Task task) {
        return Remediation.nodeName(state, task);
    }
}
