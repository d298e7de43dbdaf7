package dev.mure.cli.command.importing.plan;

import dev.mure.docker.swarm.SwarmNode;
import dev.mure.docker.swarm.SwarmService;
import dev.mure.docker.swarm.SwarmTask;
import dev.mure.node.template.TaskTemplate;
import dev.mure.spec.SpecTemplates;
import dev.mure.spec.TaskHostnames;
import dev.mure.v1.Mount;
import dev.mure.v1.RestartPolicy;
import dev.mure.v1.ServiceSpec;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/** Determines where a service runs in the swarm, and whether it would lose anything by moving. */
final class SwarmServiceInspector {

    private final SwarmInventory swarm;
    private final NodeMapping nodeMapping;
    private final PlanFindings findings;
    private final SwarmService service;
    private final ServiceSpec spec;
    private final List<SwarmTask> tasks;
    private final List<SwarmTask> running;

    SwarmServiceInspector(SwarmInventory swarm, NodeMapping nodeMapping, PlanFindings findings, SwarmService service) {
        this.swarm = swarm;
        this.nodeMapping = nodeMapping;
        this.findings = findings;
        this.service = service;
        this.spec = service.spec();
        this.tasks = swarm.tasksOf(service);
        this.running =
                tasks.stream().filter(SwarmTask::isRunning).sorted(Comparator.comparingLong(SwarmTask::slot)).toList();
    }

    /** Plans the move of the service; empty if it stays in the swarm. */
    Optional<ServiceMove> planMove() {
        boolean finished = isFinished();
        if (isJob() && !finished) {
            findings.addError(withServiceName("this job is running: wait until it completes"));
            return Optional.empty();
        }
        if (finished && (spec.hasGlobal() || spec.hasGlobalJob())) {
            findings.addNote(
                    withServiceName("has completed on each node and is not imported, because Mure would run it again"));
            return Optional.empty();
        }
        if (finished) {
            findings.addNote(
                    withServiceName(
                            "has completed, and is imported with 0 replicas; to run it again: mure service scale "
                                    + service.name() + "=1"));
        } else {
            checkTasks();
        }
        List<String> nodes = running.stream().map(SwarmTask::nodeId).toList();
        service.unknownFields()
                .forEach(field -> findings
                        .addRisk(withServiceName(
                                "Mure does not support " + field + ", and would run the service without it")));
        spec.getTask().getContainer().getMountsList().forEach(mount -> checkMount(mount, nodes));
        checkHostname();
        return Optional.of(new ServiceMove(service, nodes, nodeMapping.names(nodes), finished));
    }

    private boolean isJob() {
        return spec.hasReplicatedJob() || spec.hasGlobalJob();
    }

    /**
     * True if the service has run to completion. Besides jobs, this covers services that are not restarted, which
     * predate jobs and are still widely used in their place.
     */
    boolean isFinished() {
        RestartPolicy.Condition restart = spec.getTask().getRestart().getCondition();
        boolean oneShot = (restart == RestartPolicy.Condition.NONE || restart == RestartPolicy.Condition.ON_FAILURE)
                && !service.isStopped() && tasks.stream().anyMatch(task -> task.state().equals("complete"));
        return (isJob() || oneShot) && tasks.stream().noneMatch(task -> task.shouldRun() || task.isAlive());
    }

    /**
     * Checks that all tasks run on reachable nodes: only a running task shows where its data is, and its termination
     * can be observed only on a reachable node.
     */
    private void checkTasks() {
        long desired = spec.hasGlobal()
                ? tasks.stream().filter(SwarmTask::shouldRun).count()
                : spec.getReplicated().getReplicas();
        if (service.isUpdating()) {
            findings.addError(withServiceName("its update in the swarm is still in progress: wait for it, or "
                    + swarm.dockerCommand("service rollback " + service.name())));
        } else if (running.size() != desired) {
            findings.addError(
                    withServiceName(running.size() + " of " + desired + " tasks run in the swarm; fix that first: "
                            + swarm.dockerCommand("service ps --no-trunc " + service.name())));
        }
        for (SwarmTask task : tasks) {
            if (task.isAlive() && nodeMapping.swarmNode(task.nodeId()).filter(SwarmNode::ready).isEmpty()) {
                findings.addError("node " + nodeMapping.name(task.nodeId())
                        + " is down in the swarm, and may still run tasks: start it again, or "
                        + swarm.dockerCommand("node rm " + task.nodeId()));
            }
        }
    }

    private void checkMount(Mount mount, List<String> nodes) {
        String source = mount.getSource();
        if (mount.getType() == Mount.Type.VOLUME && source.isEmpty()) {
            findings.addRisk(withServiceName(
                    "its volume at " + mount.getTarget()
                            + " is anonymous, so its data is removed with the swarm's task"));
        } else if (mount.getType() == Mount.Type.VOLUME && nodes.isEmpty() && swarm.nodes().size() > 1) {
            String line = withServiceName("has no running task, so it is unknown which node has volume " + source);
            if (spec.getTask().getPlacement().getConstraintsCount() == 0) {
                findings.addRisk(line + ": its next task may find an empty one");
            } else {
                findings.addNote(line + ": its constraints must select that node");
            }
        } else if (source.endsWith("/docker.sock")) {
            findings.addNote(
                    withServiceName(
                            "at " + source + " it will see the services of Mure, and no longer those of the swarm"));
        }
        if (TaskTemplate.isTemplated(source)) {
            checkTemplate(source, nodes);
        }
    }

    private void checkTemplate(String source, List<String> nodes) {
        boolean bySlot = source.contains(".Task.Slot");
        boolean renamed = nodes.stream().flatMap(node -> nodeMapping.swarmNode(node).stream())
                .anyMatch(node -> !nodeMapping.name(node.id()).equals(node.hostname()));
        if (source.contains(".Node.ID") || source.contains(".Service.ID") || (bySlot && isRenumbered())
                || (source.contains(".Node.Hostname") && renamed)) {
            findings.addRisk(
                    withServiceName(source + " expands differently in Mure, so tasks would not find their data"));
        }
        PlacementRestorer.slotPlacementRisk(service, nodes).ifPresent(findings::addRisk);
    }

    private boolean isRenumbered() {
        return !running.isEmpty() && running.getLast().slot() != running.size();
    }

    /** Warns of a host name by which other tasks reach this service in the swarm, but would not in Mure. */
    private void checkHostname() {
        String hostname = spec.getTask().getContainer().getHostname();
        if (hostname.isEmpty() || swarm.overlaysOf(List.of(service)).isEmpty()) {
            return;
        }
        String subject = withServiceName("its hostname " + hostname);
        TaskHostnames rule = TaskHostnames.of(nodeMapping.mureNodes());
        if (!running.stream().allMatch(task -> rule.resolves(expand(hostname, task)))) {
            findings.addNote(subject + " will not resolve in Mure, because it has a dot or names a node: if other"
                    + " tasks call it, first give the service a network alias or another hostname");
        } else if (hostname.contains(".Node.ID") || hostname.contains(".Service.ID")
                || (hostname.contains(".Task.Slot") && isRenumbered())) {
            findings.addNote(subject + " expands differently in Mure, so the present names may not resolve");
        }
    }

    /** Expands a template as Mure will, except for the ids, which are not known yet. */
    private String expand(String text, SwarmTask task) {
        TaskTemplate.Node node = new TaskTemplate.Node("id", nodeMapping.name(task.nodeId()), "os", "architecture");
        try {
            return TaskTemplate.renderValue(text, new TaskTemplate.Task("id", service.name(),
                    SpecTemplates.toLabelMap(spec.getLabelsList()), node, "id",
                    service.name() + '.' + task.slot() + ".id", task.slot()));
        } catch (IllegalArgumentException e) {
            return text;
        }
    }

    private String withServiceName(String message) {
        return service.name() + ": " + message;
    }
}
