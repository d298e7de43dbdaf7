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
import dev.mure.spec.Platforms;
import dev.mure.spec.SharedMemory;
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
                        () -> new Advice("wait for the next try; the agent's log on " + nodeName(failed) + " says more",
                                "journalctl -u mure-agent"));
    }

    Optional<Advice> specificAdvice(ProblemKind problem, Task failed, Service service) {
        String name = service.getName();
        TaskSpec spec = ExpandedSpec.of(state, failed);
        String update = "mure service update ";
        String registry = RegistryName.of(spec.getContainer().getImage());
        return Optional.ofNullable(switch (problem) {
            case REGISTRY_LOGIN_MISSING,
                    REGISTRY_LOGIN_REFUSED -> new Advice("log in where you run this, and send the login along",
                            RegistryName.loginCommand(registry) + " && " + update
                                    + "--with-registry-auth " + name);
            case REGISTRY_BUSY ->
                    new Advice("wait: it is asked again by itself, and what runs goes on; some give more to those who"
                            + " log in and send the login along with 'mure service update --with-registry-auth " + name
                            + "'", "");
            case REGISTRY_UNREACHABLE ->
                    new Advice("wait; if it is there, see on " + nodeName(failed) + " what keeps them apart",
                            "docker pull " + ShellQuoting.quote(spec.getContainer().getImage()));
            case REGISTRY_WITHOUT_TLS -> new Advice(
                    "give the registry a certificate, or on every node add \"insecure-registries\": [\"" + registry
                            + "\"] to /etc/docker/daemon.json and reload the engine",
                    "systemctl reload docker");
            case REGISTRY_UNTRUSTED -> new Advice(
                    "on every node, install the certificate of the registry's authority; 'insecure-registries' in"
                            + " /etc/docker/daemon.json skips the check instead",
                    "install -D -m 644 FILE " + ShellQuoting.quote("/etc/docker/certs.d/" + registry + "/ca.crt"));
            case SHM_FULL -> new Advice("its output says that /dev/shm is full: give it more",
                    update + "--shm-size " + formatBytes(2 * SharedMemory.size(spec.getContainer())) + ' ' + name);
            case DISK_FULL -> hasEngine(failed)
                    ? new Advice("make room on " + nodeName(failed) + ", for example there with",
                            "docker image prune --all")
                    : new Advice("make room on " + nodeName(failed) + "; there this says which disk is full", "df -h");
            case PORT_TAKEN_BY_OTHERS -> spec.getPortsList()
                    .stream()
                    .filter(port -> port.getPublishedPort() != 0)
                    .findFirst()
                    .map(port -> new Advice(
                            "end the program on " + nodeName(failed) + " that has the port, or publish another",
                            portAdvice.moveCommand(port, name)))
                    .orElse(null);
            case MOUNT_REFUSED -> spec.getContainer()
                    .getMountsList()
                    .stream()
                    .filter(mount -> mount.getType() == Mount.Type.BIND)
                    .findFirst()
                    .map(mount -> new Advice("on " + nodeName(failed) + ", make the directory",
                            "mkdir -p " + ShellQuoting.quote(mount.getSource())))
                    .orElseGet(
                            () -> new Advice("mend the mount", update + "--mount-rm TARGET --mount-add MOUNT " + name));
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
            case FILE_MISSING ->
                    new Advice("make it again, then have the service refer to the new one",
                            recreateFileCommand(failed, name));
            case OUT_OF_MEMORY -> memoryAdvice(spec, name);
            case PROGRAM_KILLED -> new Advice(
                    "if it was the machine, the kernel's log on " + nodeName(failed) + " names what it killed",
                    "journalctl -k | grep -i 'out of memory'");
            case IMAGE_MISSING, COMMAND_MISSING, EXEC_FORMAT_ERROR, UNHEALTHY, PROGRAM_ENDED ->
                    rollbackAdvice(service, failed).orElseGet(() -> switch (problem) {
                        case IMAGE_MISSING -> new Advice("push that image, or name one that the registry has",
                                update + "--image IMAGE " + name)
                                .withAction(Action.Kind.UPDATE_IMAGE, service);
                        case COMMAND_MISSING ->
                                new Advice("name a command that the image has",
                                        update + "--entrypoint COMMAND " + name);
                        case EXEC_FORMAT_ERROR -> new Advice("build the image and its programs for "
                                + state.node(failed.getNodeId())
                                        .map(node -> Platforms.formatNodePlatforms(List.of(node)))
                                        .orElse("the node's platform")
                                + " ('docker build --platform'), and begin its scripts with #!",
                                update + "--image IMAGE " + name)
                                .withAction(Action.Kind.UPDATE_IMAGE, service);
                        case UNHEALTHY -> new Advice(
                                peerHint(service, spec)
                                        + "mend what the check found; if the program only takes long to start, give it time",
                                update + "--health-start-period 1m " + name);
                        default -> failed.getStatus().getState() == TaskState.TASK_STATE_COMPLETE
                                ? new Advice("if it is there to end, say so; else mend what makes it end",
                                        update + "--restart-condition on-failure " + name)
                                : new Advice("mend what its last words say, in the image or in its options",
                                        update + "--image IMAGE " + name)
                                        .withAction(Action.Kind.UPDATE_IMAGE, service);
                    });
            default -> null;
        });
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
                        + name + " and tasks." + name + " lead to healthy tasks only; else "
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
                        .map(target -> new Advice("go back to revision " + target.getNumber() + ", which worked",
                                "mure service rollback " + service.getName())
                                .withAction(Action.Kind.ROLL_BACK, service))
                : Optional.empty();
    }

    private static Advice memoryAdvice(TaskSpec spec, String service) {
        long limit = spec.getResources().getLimits().getMemoryBytes();
        return limit > 0
                ? new Advice("give it more",
                        "mure service update --limit-memory " + formatBytes(2 * limit) + ' ' + service)
                : new Advice("reserve what it needs, so that it goes where there is room",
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
