package dev.mure.manager.operations.service;

import dev.mure.client.outcome.OutcomeRule;
import dev.mure.manager.operations.SentFields;
import dev.mure.manager.planning.explain.model.SlotName;
import dev.mure.manager.planning.explain.network.ClosedPorts;
import dev.mure.manager.planning.explain.network.RefusedDomains;
import dev.mure.manager.planning.explain.progress.LostTimes;
import dev.mure.manager.planning.explain.progress.RolloutViews;
import dev.mure.manager.planning.explain.progress.TaskCells;
import dev.mure.manager.planning.explain.services.HealthCheckCauses;
import dev.mure.manager.planning.explain.services.TaskProblem;
import dev.mure.manager.planning.images.PushedImages;
import dev.mure.manager.planning.rollback.RollbackTargets;
import dev.mure.manager.planning.schedule.RunTimers;
import dev.mure.manager.planning.schedule.ScheduledRuns;
import dev.mure.manager.planning.service.CurrentSpec;
import dev.mure.manager.planning.service.RolloutStates;
import dev.mure.manager.planning.service.TaskPolicies;
import dev.mure.manager.planning.stop.Members;
import dev.mure.manager.planning.stop.StopWaits;
import dev.mure.manager.planning.storage.location.MountClasses;
import dev.mure.manager.planning.task.EffectiveTaskState;
import dev.mure.manager.planning.task.Slot;
import dev.mure.manager.planning.traffic.TaskStop;
import dev.mure.manager.state.spec.ServiceDomain;
import dev.mure.manager.state.spec.StoredSpec;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.spec.domain.DomainText;
import dev.mure.v1.Cell;
import dev.mure.v1.DockerServiceView;
import dev.mure.v1.DockerSpec;
import dev.mure.v1.MountClass;
import dev.mure.v1.Node;
import dev.mure.v1.PreviousSpec;
import dev.mure.v1.Revision;
import dev.mure.v1.ScheduledRun;
import dev.mure.v1.SentField;
import dev.mure.v1.Service;
import dev.mure.v1.ServiceProgress;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.ServiceView;
import dev.mure.v1.Task;
import dev.mure.v1.TaskSpec;
import dev.mure.v1.TaskView;
import dev.mure.v1.UpdateGoal;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Builds the API views of services and tasks by joining the objects of one state. */
public final class ServiceViews {

    private final ClusterState state;
    private final TaskProblem problems;
    private final StopWaits stopWaits;

    public ServiceViews(ClusterState state) {
        this.state = state;
        this.problems = new TaskProblem(state);
        this.stopWaits = new StopWaits(state);
    }

    /** Returns the spec as a client would send it. */
    public ServiceSpec spec(Service service) {
        return StoredSpec.of(service)
                .setTask(state.currentRevision(service).map(Revision::getTask).orElse(TaskSpec.getDefaultInstance()))
                .build();
    }

    public ServiceView service(Service service) {
        int desired = desiredTasks(service);
        int running = runningTasks(service);
        ServiceView.Builder view = ServiceView.newBuilder()
                .setId(service.getId())
                .setMeta(service.getMeta())
                .setSpecVersion(service.getSpecVersion())
                .setSpec(spec(service))
                .setRevision(service.getRevision())
                .setDesiredTasks(desired)
                .setRunningTasks(running)
                .setTrouble(running < desired
                        ? firstProblem(service)
                        : desired == 0 ? problems.noNodesReason(service) : trafficProblems(service))
                .setRollbackTarget(
                        new RollbackTargets(state, service).manualTarget().map(Revision::getNumber).orElse(0L));
        if (service.hasJob()) {
            int completed = completedSlots(service);
            CurrentSpec current = new CurrentSpec(state, service);
            view.setCompletedTasks(completed)
                    .setJobRun(current.run() + current.scheduledRun())
                    .setDesiredTasks(service.hasGlobal() ? desired - completed : service.getJob().getMaxConcurrent())
                    .setTrouble(completed < desired ? firstProblem(service) : "");
            RunTimers.error(state, service).ifPresent(error -> view.setTrouble("the run " + error));
            RunTimers.finalError(state, service).ifPresent(view::setTimeoutError);
        }
        if (service.hasScheduleStatus()) {
            view.setScheduleStatus(service.getScheduleStatus());
        }
        if (ScheduledRuns.isIdle(service)) {
            view.setDesiredTasks(0).setTrouble(lastFailure(service));
        }
        ServiceDomain.pendingFor(state, service).forEach(domain -> view.addPendingDomains(DomainText.address(domain)));
        state.rollout(service.getId()).ifPresent(view::setRollout);
        state.currentRevision(service).ifPresent(revision -> {
            setMountClasses(view, MountClasses.of(state, service, revision));
            addWarnings(view, revision);
        });
        HealthCheckCauses.redirectWarning(state, service).ifPresent(view::addWarnings);
        return view.build();
    }

    /** Returns the view with the task spec of the given revision instead of the current one. */
    public ServiceView service(Service service, Revision revision) {
        ServiceView.Builder view = service(service).toBuilder();
        view.getSpecBuilder().setTask(revision.getTask());
        setMountClasses(view, MountClasses.of(state, service, revision));
        addWarnings(view, revision);
        return view.build();
    }

    private static void setMountClasses(ServiceView.Builder view, List<MountClass> classes) {
        view.clearMountClasses().addAllMountClasses(classes)
                .clearExclusiveMounts().addAllExclusiveMounts(MountClasses.exclusiveTargets(classes));
    }

    private static void addWarnings(ServiceView.Builder view, Revision revision) {
        view.clearWarnings().addAllWarnings(AnonymousVolumes.onUpdate(view.getSpec(), revision.getImageDetails()))
                .addAllWarnings(InheritedHealthCheck.warnings(view.getSpec(), revision.getImageDetails()));
    }

    /** Adds the fields that only the Docker API shows. */
    public ServiceView forDocker(Service service, ServiceView view) {
        Optional<Revision> current = state.currentRevision(service);
        DockerServiceView.Builder docker = DockerServiceView.newBuilder()
                .setCurrent(dockerSpec(spec(service), current, SentFields.of(service, current).fields()));
        PreviousSpec previous = service.getPrevious();
        if (!service.hasPrevious()) {
            // Older versions did not record the previous spec.
            new RollbackTargets(state, service).target().ifPresent(target -> docker.setPrevious(dockerSpec(
                    StoredSpec.of(service).setTask(target.getTask()).build(), Optional.of(target), List.of())));
        } else if (previous.getNextRevision() == service.getRevision()) {
            state.revision(service.getId(), previous.getRevision()).ifPresent(revision -> docker.setPrevious(dockerSpec(
                    previous.getSpec().toBuilder()
                            .setTask(TaskPolicies.withPolicies(revision.getTask(), previous.getSpec().getTask()))
                            .build(),
                    Optional.of(revision), previous.getSentFieldsList())));
            docker.setUpdatedLast(previous.hasUpdatedClockMillis()
                    && previous.getUpdatedClockMillis() >= view.getRollout().getStartedClockMillis());
        }
        return view.toBuilder().setDocker(docker).build();
    }

    private static DockerSpec dockerSpec(ServiceSpec spec, Optional<Revision> revision, List<SentField> sent) {
        return DockerSpec.newBuilder()
                .setSpec(spec)
                .addAllSentFields(sent)
                .setImageDigest(revision.map(PushedImages::digest).orElse(""))
                .build();
    }

    /** Returns the problem of the first slot that has one; empty if there is none. */
    private String firstProblem(Service service) {
        for (Task task : representativeTasks(service)) {
            String problem = problems.describeOrError(task);
            if (!problem.isEmpty()) {
                return SlotName.of(state, task) + ": " + problem;
            }
        }
        return "";
    }

    private String trafficProblems(Service service) {
        return Stream.of(ClosedPorts.describe(state, service), RefusedDomains.describe(state, service))
                .filter(problem -> !problem.isEmpty()).collect(Collectors.joining("; "));
    }

    private static String lastFailure(Service job) {
        return ScheduledRuns.lastResult(job.getScheduleStatus())
                .filter(run -> run.getState() == ScheduledRun.State.FAILED)
                .map(run -> "the last run failed: " + run.getError())
                .orElse("");
    }

    private int completedSlots(Service service) {
        CurrentSpec current = new CurrentSpec(state, service);
        return (int) Slot.existingOf(state, service.getId())
                .stream()
                .filter(slot -> slot.tasks().stream().anyMatch(task -> current.isInCurrentRun(task)
                        && EffectiveTaskState.hasSucceeded(state, task)))
                .count();
    }

    /** Returns the desired number of tasks. A global service has one slot for each of its nodes. */
    public int desiredTasks(Service service) {
        return service.hasGlobal()
                ? Slot.existingOf(state, service.getId()).size()
                : service.getReplicated().getReplicas();
    }

    /** Counts the running tasks, excluding unhealthy ones and those on nodes that are down. */
    public int runningTasks(Service service) {
        return (int) state.tasksOfService(service.getId()).stream()
                .filter(task -> EffectiveTaskState.isAvailable(state, task)).count();
    }

    public TaskView task(Task task, Cell cell) {
        Optional<Service> service = state.service(task.getServiceId());
        return TaskView.newBuilder()
                .setTask(task)
                .setServiceName(service.map(Service::getName).orElse(""))
                .setImage(state.revision(task.getServiceId(), task.getRevision())
                        .map(revision -> revision.getTask().getContainer().getImage())
                        .orElse(""))
                .setNodeName(state.node(task.getNodeId()).map(Node::getName).orElse(""))
                .setGlobal(service.filter(Service::hasGlobal).isPresent())
                .setTrouble(problems.describe(task))
                .setLost(EffectiveTaskState.isLost(state, task))
                .setPrimary(EffectiveTaskState.isPrimary(state, task))
                .setAwaitedKillClockMillis(stopWaits.awaitedBy(task).map(TaskStop::killAtMillis).orElse(0L))
                .setCell(cell)
                .setJobRun(service.filter(Service::hasJob)
                        .map(job -> CurrentSpec.run(state, job.getId(), task.getRevision()) + task.getScheduledRun())
                        .orElse(0L))
                .setUpToDate(service.filter(owner -> new CurrentSpec(state, owner).isUpToDate(task)).isPresent())
                .build();
    }

    public ServiceProgress progress(Service service, long nowMillis) {
        TaskCells cells = new TaskCells(state, nowMillis);
        ServiceProgress.Builder progress = ServiceProgress.newBuilder()
                .setService(service(service))
                .addAllTasks(representativeTasks(service).stream().map(task -> task(task, cells.ofRepresentative(task)))
                        .toList())
                .setIndex(state.index())
                .setClockMillis(nowMillis);
        state.rollout(service.getId()).ifPresent(rollout -> {
            progress.setRollout(new RolloutViews(state, nowMillis).of(service, rollout));
            LostTimes.of(state, rollout).ifPresent(lost -> progress.getRolloutBuilder().setLostTime(lost));
        });
        crashedTask(service, nowMillis).ifPresent(progress::setCrashedTask);
        Stream<TaskStop> awaited = service.hasReplicated() && desiredTasks(service) == 0
                ? state.tasksOfService(service.getId()).stream().flatMap(task -> TaskStop.of(state, task).stream())
                : new Members(state, service).lastStop().stream();
        awaited.mapToLong(TaskStop::killAtMillis).max().ifPresent(progress::setAwaitedKillClockMillis);
        return progress.build();
    }

    /** Returns the first task with output that is the reason why a slot does not run the current spec. */
    public Optional<TaskView> crashedTask(Service service, long nowMillis) {
        TaskCells cells = new TaskCells(state, nowMillis);
        CurrentSpec current = new CurrentSpec(state, service);
        Stream<Task> inSlots = representativeTasks(service).stream()
                .filter(task -> current.isUpToDate(task) && !TaskStates.isRunning(task)
                        && cells.ofRepresentative(task) == Cell.CELL_FAILED)
                .flatMap(task -> TaskStates.isTerminal(task)
                        ? Stream.of(task)
                        : state.task(task.getPredecessorId()).stream()
                                .filter(failed -> failed.getRevision() == task.getRevision()));
        // An old task that still serves represents its slot.
        Stream<Task> tolerated = state.rollout(service.getId()).filter(RolloutStates::isInProgress).stream()
                .flatMap(rollout -> rollout.getSlotsList().stream()).filter(slot -> !slot.getGood())
                .flatMap(slot -> state.task(slot.getFailedTaskId()).stream());
        return Stream.concat(inSlots, tolerated).filter(task -> task.getStatus().getLastOutputCount() > 0).findFirst()
                .map(task -> task(task, cells.of(task)));
    }

    /** Returns the progress with the outcome of a goal. */
    public ServiceProgress progress(Service service, UpdateGoal goal, long nowMillis) {
        ServiceProgress whole = progress(service, nowMillis);
        ServiceProgress progress = goal.getSlot() == 0 ? whole : ofSlot(whole, goal.getSlot());
        return progress.toBuilder()
                .setService(progress.getService().toBuilder().setOutcome(OutcomeRule.decide(goal, progress, nowMillis)))
                .build();
    }

    /** A restart keeps the slot's revision, so during a paused update an old one is as good as the current one. */
    private static ServiceProgress ofSlot(ServiceProgress whole, int slot) {
        ServiceProgress.Builder progress =
                whole.toBuilder().setSingleSlot(true).clearTasks().clearRollout().clearAwaitedKillClockMillis();
        progress.getServiceBuilder().clearRollout();
        whole.getTasksList().stream().filter(view -> view.getTask().getSlot() == slot)
                .forEach(view -> progress.addTasks(view.toBuilder().setUpToDate(true)));
        if (whole.getCrashedTask().getTask().getSlot() != slot) {
            progress.clearCrashedTask();
        }
        return progress.build();
    }

    /**
     * Returns the task that represents each slot, in slot order. Slots whose tasks are all being removed are omitted.
     */
    private List<Task> representativeTasks(Service service) {
        return Slot.allOf(state, service.getId()).stream().flatMap(slot -> slot.representative().stream()).toList();
    }
}
