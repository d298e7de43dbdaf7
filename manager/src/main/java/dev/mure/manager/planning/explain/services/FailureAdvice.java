package dev.mure.manager.planning.explain.services;

import dev.mure.docker.text.ByteSize;
import dev.mure.manager.planning.explain.cluster.DiskCauses;
import dev.mure.manager.planning.explain.data.BindCauses;
import dev.mure.manager.planning.explain.data.ImageCauses;
import dev.mure.manager.planning.explain.data.MoveCauses;
import dev.mure.manager.planning.explain.model.Advice;
import dev.mure.manager.planning.explain.model.ProblemKind;
import dev.mure.manager.planning.explain.network.NetworkCauses;
import dev.mure.manager.planning.explain.network.PortAdvice;
import dev.mure.manager.planning.explain.releases.DowngradeAdvice;
import dev.mure.manager.planning.explain.releases.RepairAdvice;
import dev.mure.manager.planning.service.CurrentSpec;
import dev.mure.manager.planning.task.EffectiveTaskState;
import dev.mure.manager.state.spec.ExpandedSpec;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.node.ShellQuoting;
import dev.mure.node.registry.RegistryName;
import dev.mure.spec.MountText;
import dev.mure.spec.placement.Platforms;
import dev.mure.v1.ErrorReason;
import dev.mure.v1.ErrorReason.Code;
import dev.mure.v1.Revision;
import dev.mure.v1.Rollout;
import dev.mure.v1.RolloutFailure;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import dev.mure.v1.TaskSpec;
import dev.mure.v1.TaskState;
import dev.mure.v1.UpdateConfig;
import java.util.List;
import java.util.Optional;

/** Builds advice for failed tasks, by kind of failure. */
public record FailureAdvice(ClusterState state) {

    Advice advise(ProblemKind problem, Task failed) {
        Service service = state.service(failed.getServiceId()).orElseGet(Service::getDefaultInstance);
        return specificAdvice(problem, failed, service)
                .orElseGet(
                        () -> new Advice(
                                "wait for the next attempt; the agent's log on " + nodeName(failed) + " has details",
                                "journalctl -u mure-agent"));
    }

    /** Returns advice for a task that is not restarted. Its command is an update, which also starts a new task. */
    Optional<Advice> adviseOnFinalFailure(Service service, Task failed) {
        ProblemKind problem = FailureClassifier.classify(failed);
        return switch (problem) {
            case OUT_OF_MEMORY -> specificAdvice(problem, failed, service);
            default -> HealthCheckCauses.advice(service, failed);
        };
    }

    /** Advises on an update that was paused because its tasks failed. */
    Advice adviseOnFailedUpdate(Service service, Rollout rollout) {
        Optional<Advice> forward = DowngradeAdvice.ofService(state, service);
        if (forward.isPresent()) {
            return forward.get();
        }
        if (lackedRoomToStartFirst(service, rollout)) {
            return Advice.useAutoOrder(state, service, "its node's place");
        }
        RepairAdvice repair = new RepairAdvice(state, service);
        if (FailureClassifier.isOutOfMemory(rollout.getFailure())) {
            Advice memory = memoryAdvice(specOf(service, rollout.getToRevision()), service.getName());
            String alternative = ", or " + memory.text() + ": '" + memory.command() + "'";
            return repair.rollBack(alternative).orElse(memory);
        }
        return repair.advise(", or update to a fixed image")
                .orElseGet(() -> Advice.updateImage("update to a fixed image", service));
    }

    /** True if the failed task found no node, and the limit per node kept it from that of its old task. */
    private boolean lackedRoomToStartFirst(Service service, Rollout rollout) {
        RolloutFailure failure = rollout.getFailure();
        long limit = specOf(service, rollout.getToRevision()).getPlacement().getMaxReplicas();
        return rollout.getPolicy().getOrder() == UpdateConfig.Order.START_FIRST && failure.getNodeName().isEmpty()
                && state.tasksOfSlot(service.getId(), failure.getSlot()).stream()
                        .anyMatch(old -> EffectiveTaskState.mayBeRunning(state, old)
                                && new CurrentSpec(state, service).isOnEligibleNode(old)
                                && state.liveTasksByNode(service.getId()).getOrDefault(old.getNodeId(), 0) == limit);
    }

    /** Advises on an update that was rolled back, so that the service no longer has the spec that failed. */
    Advice adviseAfterRollback(Service service, Rollout rollback) {
        if (FailureClassifier.isOutOfMemory(rollback.getFailure())) {
            return new Advice("update again, with more memory", "mure service update --image IMAGE "
                    + memoryFlag(specOf(service, rollback.getFromRevision())) + ' ' + service.getName());
        }
        return Advice.updateImage("fix what failed, then update again", service);
    }

    private TaskSpec specOf(Service service, long revision) {
        return state.revision(service.getId(), revision).map(Revision::getTask).orElseGet(TaskSpec::getDefaultInstance);
    }

    public Optional<Advice> specificAdvice(ProblemKind problem, Task failed, Service service) {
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
            case ENGINE_RULES_MISSING -> NetworkCauses.restartEngine(nodeName(failed));
            case DISK_FAULT -> DiskCauses.advice(nodeName(failed));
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
                            new PortAdvice(state).moveCommand(port, name)))
                    .orElse(null);
            case MOUNT_REFUSED -> BindCauses.missingSource(failed)
                    .map(path -> new BindCauses(state).adviseOnMissingSource(service, failed, path))
                    .orElseGet(
                            () -> new Advice("fix the mount", update + "--mount-rm TARGET --mount-add MOUNT " + name));
            case VOLUME_DIFFERS -> spec.getContainer()
                    .getMountsList()
                    .stream()
                    .filter(mount -> mount.getSource().equals(failed.getStatus().getErrorReason().getSubject()))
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
                    DowngradeAdvice.ofService(state, service).or(() -> rollbackAdvice(service, failed, problem))
                            .orElseGet(() -> switch (problem) {
                                case IMAGE_MISSING ->
                                        Advice.updateImage("push that image, or specify one that the registry has",
                                                service);
                                case COMMAND_MISSING ->
                                        new Advice("specify a command that exists in the image",
                                                update + "--entrypoint COMMAND " + name);
                                case EXEC_FORMAT_ERROR -> Advice.updateImage("build the image and its programs for "
                                        + state.node(failed.getNodeId())
                                                .map(node -> Platforms.formatNodePlatforms(List.of(node)))
                                                .orElse("the node's platform")
                                        + " ('docker build --platform'), and start its scripts with #!", service);
                                case UNHEALTHY -> healthAdvice(service, spec, failed);
                                default -> failed.getStatus().getState() == TaskState.TASK_STATE_COMPLETE
                                        ? new Advice("if it is meant to exit, change the restart condition"
                                                + Advice.inComposeFile(service, "\"restart: on-failure\"")
                                                + "; otherwise fix what makes it exit",
                                                update + "--restart-condition on-failure " + name)
                                        : Advice.updateImage(
                                                "fix the error in its last output, in the image or the service's options",
                                                service);
                            });
            default -> null;
        });
    }

    private Advice healthAdvice(Service service, TaskSpec spec, Task failed) {
        return HealthCheckCauses.advice(service, failed).orElseGet(() -> new Advice(HealthCheckCauses.nameHint(state,
                service, spec)
                + "fix the cause of the failed health check; if the program is just slow to start, give it more time",
                "mure service update --health-start-period 1m " + service.getName()));
    }

    private boolean hasEngine(Task task) {
        return state.node(task.getNodeId()).filter(node -> node.getDescription().getRuntime().equals("process"))
                .isEmpty();
    }

    /** Recommends a rollback if an earlier revision worked, so that the failure can be fixed without time pressure. */
    private Optional<Advice> rollbackAdvice(Service service, Task failed, ProblemKind problem) {
        if (failed.getRevision() != service.getRevision()) {
            return Optional.empty();
        }
        RepairAdvice repair = new RepairAdvice(state, service);
        boolean hasReadContent = problem == ProblemKind.UNHEALTHY || problem == ProblemKind.PROGRAM_ENDED;
        return hasReadContent ? repair.advise(", which worked") : repair.rollBack(", which worked");
    }

    static Advice memoryAdvice(TaskSpec spec, String service) {
        String text = spec.getResources().getLimits().getMemoryBytes() > 0
                ? "raise the memory limit"
                : "reserve the memory it needs, so that it is scheduled on a node with enough capacity";
        return new Advice(text, "mure service update " + memoryFlag(spec) + ' ' + service);
    }

    private static String memoryFlag(TaskSpec spec) {
        long limit = spec.getResources().getLimits().getMemoryBytes();
        return limit > 0 ? "--limit-memory " + ByteSize.format(2 * limit) : "--reserve-memory BYTES";
    }

    private static String recreateFileCommand(Task failed, String service) {
        ErrorReason reason = failed.getStatus().getErrorReason();
        String kind = reason.getCode() == Code.SECRET_REMOVED ? "secret" : "config";
        String name = ShellQuoting.quote(reason.getSubject());
        return "mure " + kind + " create " + name + " FILE && mure service update --" + kind + "-rm " + name
                + " --" + kind + "-add " + name + ' ' + service;
    }

    private String nodeName(Task task) {
        return Advice.nodeName(state, task);
    }
}
