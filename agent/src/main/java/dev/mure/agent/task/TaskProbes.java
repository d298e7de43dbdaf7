package dev.mure.agent.task;

import dev.mure.agent.runtime.ContainerHealth;
import dev.mure.agent.runtime.ContainerRef;
import dev.mure.agent.runtime.ContainerRuntime;
import dev.mure.agent.runtime.NodeScope;
import dev.mure.agent.task.probe.CheckObserver;
import dev.mure.agent.task.probe.ListenerProber;
import dev.mure.agent.task.probe.PortProber;
import dev.mure.agent.task.probe.PrimaryProber;
import dev.mure.agent.task.probe.TaskProber;
import dev.mure.v1.Assignment;
import dev.mure.v1.ContainerSpec;
import dev.mure.v1.ContainerStatus;
import dev.mure.v1.ContainerStatus.ProvisionalHealth;
import dev.mure.v1.ErrorReason.Code;
import dev.mure.v1.LastCheck;
import dev.mure.v1.TaskSpec;
import dev.mure.v1.TaskState;
import java.util.Optional;

/**
 * Runs a task's health probe, port probes and primary command while its container runs, and derives the task's health. Guarded by the
 * lock of its {@link TaskController}.
 */
final class TaskProbes {

    private final ContainerRuntime runtime;
    private final TaskProber prober;
    private final CheckObserver checks;
    private final PortProber portProber;
    private final ListenerProber listenerProber;
    private final PrimaryProber primaryProber;
    private PrimaryProber.Result role = PrimaryProber.Result.NONE;
    /** The check that made the task unhealthy; present while the task is kept. */
    private Optional<LastCheck> keptAfter = Optional.empty();
    private PortProber.Result ports = PortProber.Result.NONE;
    private ListenerProber.Result listener = ListenerProber.Result.NONE;
    private String warning = "";
    private Optional<LastCheck> lastCheck = Optional.empty();
    /** Empty until the task's first assignment, which has what an earlier agent reported. */
    private Optional<ProvisionalHealth> provisional = Optional.empty();

    /**
     * @param onChange called when a probe has a new result; must not block
     */
    TaskProbes(NodeScope scope, ContainerRuntime runtime, SupervisionSettings settings, Runnable onChange) {
        prober = new TaskProber(scope, runtime, settings.maxRetryDelay(), onChange);
        this.runtime = runtime;
        checks = new CheckObserver(settings.checkReportDelay(), onChange);
        portProber = new PortProber(runtime, onChange);
        listenerProber = new ListenerProber(runtime, onChange);
        primaryProber = new PrimaryProber(scope, runtime, onChange);
    }

    /** Starts or stops the probes and takes their results. Returns true if a result for the status has changed. */
    boolean update(TrackedContainer container, Assignment assignment, TaskState observed) {
        if (provisional.isEmpty() && assignment.hasDesired()) {
            adopt(assignment.getContainer());
        }
        Optional<ContainerRef> running = container.running();
        if (running.isPresent()) {
            prober.setKeepsUnhealthy(keepsUnhealthy(assignment));
            prober.start(running.get(), assignment.getSpec().getContainer().getHealth(),
                    observed == TaskState.TASK_STATE_RUNNING && keptAfter.isEmpty());
            primaryProber.watch(running.get(), assignment.getSpec().getPrimaryCommandList(), assignment.getRoleQuery(),
                    role);
            portProber.watch(running.get(), assignment.getDomainPortsList(), assignment.getContainer());
            if (assignment.getAddressesCount() > 0 && assignment.getDomainPortsCount() == 0
                    && health(container, assignment) instanceof ContainerHealth.None) {
                listenerProber.start(running.get(), assignment.getContainer());
            }
        } else if (!container.mayBeRunning()) {
            stop();
        }
        PortProber.Result previousPorts = ports;
        ListenerProber.Result previousListener = listener;
        String previousWarning = warning;
        PrimaryProber.Result previousRole = role;
        Optional<LastCheck> previouslyKeptAfter = keptAfter;
        if (container.isRunning()) {
            role = primaryProber.result();
            updateKept(health(container, assignment),
                    keepsUnhealthy(assignment) && observed == TaskState.TASK_STATE_RUNNING);
            ports = portProber.result();
            listener = listenerProber.result();
            // Until its first probe passes, a restarted agent keeps what the previous one reported.
            warning = prober.warning().orElse(assignment.getContainer().getProbeWarning());
        }
        boolean provisionalChanged = assignment.hasDesired() && updateProvisional(container, assignment, observed);
        boolean checkChanged = updateLastCheck(container, assignment, observed);
        return provisionalChanged || checkChanged || !ports.equals(previousPorts) || !listener.equals(previousListener)
                || !warning.equals(previousWarning) || !role.equals(previousRole)
                || !keptAfter.equals(previouslyKeptAfter);
    }

    /** Takes over what an earlier agent has reported. */
    private void adopt(ContainerStatus reported) {
        role = PrimaryProber.Result.of(reported);
        keptAfter = Optional.of(reported.getLastCheck()).filter(_ -> reported.getUnhealthy());
    }

    static boolean keepsUnhealthy(Assignment assignment) {
        return assignment.getSpec().getUnhealthyAction() == TaskSpec.UnhealthyAction.KEEP;
    }

    /** Only a passed check returns a kept task to the routes: neither an agent's restart nor a new setting does. */
    private void updateKept(ContainerHealth health, boolean mayKeep) {
        if (health instanceof ContainerHealth.Unhealthy(String output, _) && mayKeep && keptAfter.isEmpty()) {
            keptAfter = Optional.of(
                    LastCheck.newBuilder().setOutcome("unhealthy").setOutput(output).setNumber(1).build());
        } else if (health instanceof ContainerHealth.Healthy) {
            keptAfter = Optional.empty();
        }
    }

    /** Adds the role of a running container to its status, and whether it is kept. */
    void describeRunning(ContainerStatus.Builder status) {
        status.setPrimary(role.primary()).setAnsweredRoleQuery(role.answeredQuery());
        keptAfter.ifPresent(check -> status.setUnhealthy(true).setLastCheck(check));
    }

    /** True if the managers lack a result that can change while the task is RUNNING. */
    boolean differsFrom(ContainerStatus known) {
        return known.getProvisionalHealth() != provisional() || known.getUnhealthy() != keptAfter.isPresent()
                || !PrimaryProber.Result.of(known).equals(role);
    }

    /** Returns true if the result has changed. A task has one only while it waits for its check to pass. */
    private boolean updateLastCheck(TrackedContainer container, Assignment assignment, TaskState observed) {
        Optional<LastCheck> previous = lastCheck;
        Optional<ContainerRef> starting = container.running().filter(_ -> observed == TaskState.TASK_STATE_STARTING);
        boolean probed = assignment.getSpec().getContainer().getHealth().hasProbe();
        if (starting.isPresent()) {
            checks.start(starting.get().taskId(),
                    probed ? prober::lastFailure : () -> runtime.lastFailedCheck(starting.get()),
                    assignment.getContainer().getLastCheck());
        } else if (observed == TaskState.TASK_STATE_RUNNING) {
            checks.stop();
        }
        ContainerHealth checked = probed ? prober.health() : container.health();
        boolean passed = checked instanceof ContainerHealth.Healthy
                || checked.equals(new ContainerHealth.Provisional(true));
        lastCheck = Optional.of(checks.result()).filter(check -> check.getNumber() > 0 && !passed);
        return starting.isPresent() && !lastCheck.equals(previous);
    }

    Optional<LastCheck> lastCheck() {
        return lastCheck;
    }

    /** Returns true if the result has changed. A pass that was reported as final stays final. */
    private boolean updateProvisional(TrackedContainer container, Assignment assignment, TaskState observed) {
        ProvisionalHealth previous = provisional.orElse(assignment.getContainer().getProvisionalHealth());
        boolean wasProvisional = previous != ProvisionalHealth.NOT_PROVISIONAL;
        ProvisionalHealth next = previous;
        if (container.isRunning() && (wasProvisional || observed != TaskState.TASK_STATE_RUNNING)) {
            next = switch (container.health()) {
                case ContainerHealth.Provisional(boolean passing) ->
                        passing ? ProvisionalHealth.PASSING : ProvisionalHealth.FAILING;
                case ContainerHealth.Unhealthy _ -> wasProvisional ? ProvisionalHealth.FAILING : previous;
                case ContainerHealth.Starting _ -> previous;
                case ContainerHealth.Healthy _,ContainerHealth.None _ -> ProvisionalHealth.NOT_PROVISIONAL;
            };
        }
        provisional = Optional.of(next);
        return next != previous;
    }

    ProvisionalHealth provisional() {
        return provisional.orElse(ProvisionalHealth.NOT_PROVISIONAL);
    }

    void stop() {
        prober.stop();
        checks.stop();
        portProber.stop();
        listenerProber.stop();
        primaryProber.stop();
    }

    PortProber.Result ports() {
        return ports;
    }

    ListenerProber.Result listener() {
        return listener;
    }

    String warning() {
        return warning;
    }

    /** A task is starting until its awaited ports accept connections, whatever its health check allows. */
    ContainerHealth health(TrackedContainer container, Assignment assignment) {
        ContainerSpec spec = assignment.getSpec().getContainer();
        ContainerHealth checked = spec.getHealth().hasProbe()
                ? prober.health()
                : namingInheritedCheck(container.health(), spec);
        return checked instanceof ContainerHealth.Unhealthy
                || ports.open().containsAll(assignment.getAwaitedPortsList())
                        ? checked
                        : new ContainerHealth.Starting();
    }

    /** The image's check may not fit a task's own command, and nothing in the spec shows that there is a check. */
    private static ContainerHealth namingInheritedCheck(ContainerHealth health, ContainerSpec spec) {
        boolean hasOwnCommand = spec.getCommandCount() > 0 || spec.getArgsCount() > 0;
        if (health instanceof ContainerHealth.Unhealthy(String output, _) && hasOwnCommand
                && spec.getHealth().getTestCount() == 0) {
            return new ContainerHealth.Unhealthy("the image's HEALTHCHECK failed (--no-healthcheck turns it off)"
                    + (output.isEmpty() ? "" : ": " + output), Code.IMAGE_HEALTH_CHECK_FAILED);
        }
        return health;
    }
}
