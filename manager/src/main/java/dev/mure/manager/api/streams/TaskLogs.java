package dev.mure.manager.api.streams;

import dev.mure.features.LogWindow;
import dev.mure.manager.api.common.AppliedState;
import dev.mure.manager.api.common.KnownLeader;
import dev.mure.manager.api.common.ReconnectGrace;
import dev.mure.manager.api.common.StreamThread;
import dev.mure.manager.state.limits.Limits;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.AgentStreamMessage;
import dev.mure.v1.LogLine;
import dev.mure.v1.LogLines;
import dev.mure.v1.LogPart;
import dev.mure.v1.LogPosition;
import dev.mure.v1.LogRange;
import dev.mure.v1.LogSource;
import dev.mure.v1.Node;
import dev.mure.v1.OpenStream;
import dev.mure.v1.ReadLog;
import dev.mure.v1.ReadLogsResponse;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import dev.mure.v1.TaskInput;
import dev.mure.v1.TaskOutput;
import dev.mure.v1.TaskState;
import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.stream.Collectors;

/**
 * Streams task logs to clients. Each reader has its own streams to the agents, so a slow reader does not affect the
 * others.
 */
public final class TaskLogs {

    private static final Duration FIRST_LINE_TIMEOUT = Duration.ofSeconds(5);
    private static final Duration RETRY_DELAY = Duration.ofSeconds(1);
    private static final ReadLogsResponse FAILED = ReadLogsResponse.newBuilder().setFailed(true).build();

    private final AppliedState state;
    private final AgentStreams agents;
    private final KnownLeader leader;
    private final Semaphore readerPermits = new Semaphore(Limits.LOG_READERS);

    public TaskLogs(AppliedState state, AgentStreams agents, KnownLeader leader) {
        this.state = state;
        this.agents = agents;
        this.leader = leader;
    }

    /** Starts streaming and returns immediately. */
    public void read(LogSelection selection, StreamObserver<ReadLogsResponse> out) {
        BlockingCall<Void, ReadLogsResponse> client = BlockingCall.serverStreaming(out);
        if (!readerPermits.tryAcquire()) {
            client.fail(Status.RESOURCE_EXHAUSTED
                    .withDescription("this manager has " + Limits.LOG_READERS + " log readers: use another manager")
                    .asException());
            return;
        }
        StreamThread.start("logs", () -> {
            try {
                new Reader(selection, agents.memory().newClient(client::fail)).send(client);
            } finally {
                readerPermits.release();
            }
        });
    }

    /** The log stream of one client. */
    private final class Reader {

        private final LogSelection selection;
        private final LogRange range;
        private final Map<String, LogPosition> received;
        private final LogMerger merger = new LogMerger(FIRST_LINE_TIMEOUT, System::nanoTime);
        private final ReconnectGrace grace = new ReconnectGrace(state::current);
        private final Set<String> addedTaskIds = new HashSet<>();
        private final Set<String> reportedProblems = new HashSet<>();

        private final StreamMemory.Client memory;
        private volatile boolean hasReadTask;
        private volatile boolean hasMissedTask;

        Reader(LogSelection selection, StreamMemory.Client memory) {
            this.memory = memory;
            this.selection = selection;
            this.range = selection.request().getRange();
            this.received = selection.request().getReceivedList().stream()
                    .collect(Collectors.toMap(ReadLog::getTaskId, ReadLog::getPosition, (_, last) -> last));
        }

        void send(BlockingCall<Void, ReadLogsResponse> client) {
            try (ExecutorService threads =
                    Executors.newThreadPerTaskExecutor(Thread.ofVirtual().name("log-source-", 0).factory())) {
                try {
                    threads.execute(() -> discoverTasks(threads));
                    threads.execute(() -> stopOnDisconnect(client));
                    for (Optional<ReadLogsResponse> next = merger.take(); next.isPresent(); next = merger.take()) {
                        client.write(next.get());
                    }
                    if (hasMissedTask && !hasReadTask) {
                        client.write(FAILED);
                    }
                    client.complete();
                } catch (StatusException e) {
                    client.fail(e);
                } catch (InterruptedException e) {
                    Thread.currentThread().interrupt();
                } finally {
                    threads.shutdownNow();
                }
            }
        }

        /**
         * Stops the merge when the client disconnects. A log may be silent for days, so no failed write would reveal
         * the disconnect.
         */
        private void stopOnDisconnect(BlockingCall<Void, ReadLogsResponse> client) {
            try {
                Optional<Void> _ = client.read();
            } catch (StatusException e) {
                // The client has disconnected.
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
            merger.stop();
        }

        /** Adds the existing tasks and, if the client follows the log, new tasks as they appear. */
        private void discoverTasks(ExecutorService threads) {
            try (AppliedState.ChangeSubscription changes = state.subscribe("logs",
                    delta -> delta.restored()
                            || !Collections.disjoint(delta.services(),
                                    selection.serviceIds().apply(state.current())))) {
                for (boolean first = true;; first = false) {
                    ClusterState snapshot = state.current();
                    Map<String, Task> tasks = selection.tasks(snapshot);
                    SavedLogListing saved = first && selection.needsSavedLogs(tasks)
                            ? SavedLogListing.query(agents, grace, leader, snapshot, selection)
                            : SavedLogListing.NONE;
                    saved.problems().forEach(this::reportProblem);
                    selection.keptTasks(snapshot).forEach(this::reportProblem);
                    merger.holdBack();
                    addedTaskIds.retainAll(tasks.keySet());
                    // Saved logs take turns, even those of listed tasks: a job may have hundreds.
                    saved.logs().forEach(log -> addedTaskIds.add(log.task().getId()));
                    for (Task task : tasks.values()) {
                        if (LogSelection.hasLog(task) && !addedTaskIds.contains(task.getId())
                                && add(snapshot, task, threads)) {
                            addedTaskIds.add(task.getId());
                        }
                    }
                    for (SavedLogListing.Entry log : saved.logs()) {
                        merger.awaitTurn(log.firstLineAt());
                        boolean _ = add(snapshot, tasks.getOrDefault(log.task().getId(), log.task()), threads);
                    }
                    merger.release();
                    if (!range.getFollow() || !selection.mayGrow(snapshot)) {
                        merger.finishAdding();
                        return;
                    }
                    var _ = changes.next();
                }
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        }

        /** Starts reading a task's log; returns false if too many are being read. */
        private boolean add(ClusterState snapshot, Task task, ExecutorService threads) {
            if (merger.size() >= Limits.LOG_TASKS) {
                reportProblem("only " + Limits.LOG_TASKS
                        + " tasks can be read at a time: specify a task to read any of the others");
                return false;
            }
            merger.add(task.getId(), ReadLogsResponse.newBuilder().setSource(source(snapshot, task)).build());
            threads.execute(() -> streamLog(task));
            return true;
        }

        private void streamLog(Task task) {
            Optional<LogPosition> position = Optional.ofNullable(received.get(task.getId()));
            try (var _ = memory.holdStream()) {
                while (true) {
                    try {
                        streamLog(task, position);
                        hasReadTask = true;
                        break;
                    } catch (StreamBrokenException e) {
                        position = e.position;
                        if (position.isPresent()) {
                            hasReadTask = true;
                        }
                        if (selection.isSearch() && !e.permanent && grace.awaitRetry(task.getNodeId())) {
                            merger.put(task.getId(), LogLines.getDefaultInstance()); // Keeps the merge waiting.
                            continue;
                        }
                        reportProblem(task, e.reason, e.permanent, e.noContainer);
                        merger.stopWaitingFor(task.getId());
                        if (e.permanent || !range.getFollow() || state.current().task(task.getId()).isEmpty()) {
                            break;
                        }
                        Thread.sleep(RETRY_DELAY);
                    }
                }
                merger.remove(task.getId());
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        }

        private void streamLog(Task task, Optional<LogPosition> from)
                throws StreamBrokenException, InterruptedException {
            Optional<LogPosition> position = from;
            LogPart.Builder part = LogPart.newBuilder().setRange(range).setSearch(selection.isSearch());
            // A context is always read from its start, so the window skips what an earlier attempt has delivered.
            Optional<LogWindow> window = Optional.empty();
            if (selection.request().hasContext()) {
                part.setContext(selection.request().getContext());
                window = Optional.of(new LogWindow(part.getContext(), from));
            } else {
                from.ifPresent(part::setAfter);
            }
            try {
                BlockingCall<AgentStreamMessage, TaskInput> stream = open(task, part.build());
                try {
                    for (Optional<AgentStreamMessage> next = stream.read(); next.isPresent(); next = stream.read()) {
                        TaskOutput output = next.get().getOutput();
                        if (output.hasTrouble()) {
                            throw new StreamBrokenException(output.getTrouble(), true, output.getNoContainer(),
                                    position);
                        }
                        if (output.getLog().hasRotatedAt()) {
                            reportProblem(SavedLogListing.incomplete(taskName(state.current(), task),
                                    output.getLog().getRotatedAt()));
                        }
                        for (LogLines lines : window.isPresent()
                                ? window.get().next(output.getLog())
                                : List.of(output.getLog())) {
                            try (var _ = memory.holdMessage(lines)) {
                                merger.put(task.getId(), lines);
                            }
                            Optional<LogPosition> last = lastPosition(lines);
                            position = last.isPresent() ? last : position;
                        }
                        if (window.isPresent() && window.get().isComplete()) {
                            return;
                        }
                    }
                    if (window.isPresent() && !window.get().isFound()) {
                        reportProblem(SavedLogListing.LINE_IS_GONE);
                    }
                } finally {
                    stream.complete();
                }
            } catch (StatusException e) {
                throw new StreamBrokenException(Optional.ofNullable(e.getStatus().getDescription()).orElse("no answer"),
                        e.getStatus().getCode() == Status.Code.FAILED_PRECONDITION, false, position);
            }
        }

        /** A search and a followed log are retried after any failure. Other reads have only this attempt. */
        private BlockingCall<AgentStreamMessage, TaskInput> open(Task task, LogPart part)
                throws StatusException, InterruptedException {
            OpenStream.Builder request = OpenStream.newBuilder().setLog(part);
            if (selection.isSearch() || range.getFollow()) {
                return agents.open(task, request);
            }
            return agents.openWhenConnected(task, request);
        }

        /** Reports a problem once per unreachable node, and once per task whose log cannot be read. */
        private void reportProblem(Task task, String reason, boolean taskSpecific, boolean noContainer) {
            ClusterState snapshot = state.current();
            if (taskSpecific && selection.taskId().isEmpty() && !selection.isSearch()
                    && snapshot.task(task.getId()).isEmpty()) {
                return; // The log was not retained, which would otherwise be reported on every read for a week.
            }
            String node = snapshot.node(task.getNodeId()).map(Node::getName).orElse(task.getNodeId());
            String message = taskSpecific
                    ? taskName(snapshot, task) + "@" + node + ": " + reason
                    : SavedLogListing.unreachable(node, leader);
            reportProblem(message, noContainer);
            hasMissedTask = true;
            if (taskSpecific && !noContainer && shouldHaveLog(snapshot, task)) {
                merger.addNotice(FAILED);
            }
        }

        /** An engine also refuses the log of a container that it is removing, or whose logging is switched off. */
        private static boolean shouldHaveLog(ClusterState state, Task task) {
            return state.task(task.getId())
                    .filter(found -> found.getDesired().getState() != TaskState.TASK_STATE_REMOVE)
                    .flatMap(found -> state.revision(found.getServiceId(), found.getRevision()))
                    .filter(revision -> !revision.getTask().getLogDriver().getName().equals("none")).isPresent();
        }

        private void reportProblem(String problem) {
            reportProblem(problem, false);
        }

        private void reportProblem(String problem, boolean noContainer) {
            synchronized (reportedProblems) {
                if (!reportedProblems.add(problem)) {
                    return;
                }
            }
            merger.addNotice(ReadLogsResponse.newBuilder().setTrouble(problem).setNoContainer(noContainer).build());
        }
    }

    /** Thrown when a stream ends before the log does. */
    private static final class StreamBrokenException extends Exception {

        private static final long serialVersionUID = 1L;

        private final String reason;
        private final boolean permanent;
        private final boolean noContainer;
        private final transient Optional<LogPosition> position;

        StreamBrokenException(String reason, boolean permanent, boolean noContainer, Optional<LogPosition> position) {
            super(reason);
            this.reason = reason;
            this.permanent = permanent;
            this.noContainer = noContainer;
            this.position = position;
        }
    }

    private static Optional<LogPosition> lastPosition(LogLines part) {
        if (part.hasCaughtUp()) {
            return Optional.of(part.getCaughtUp());
        }
        if (part.getLinesCount() == 0) {
            return Optional.empty();
        }
        LogLine last = part.getLines(part.getLinesCount() - 1);
        return Optional.of(LogPosition.newBuilder().setAt(last.getAt()).setNumber(last.getNumber()).build());
    }

    private static LogSource source(ClusterState state, Task task) {
        LogSource.Builder source = LogSource.newBuilder()
                .setTaskId(task.getId())
                .setServiceId(task.getServiceId())
                .setServiceName(LogSelection.serviceName(state, task.getServiceId()))
                .setNodeId(task.getNodeId())
                .setNodeName(state.node(task.getNodeId()).map(Node::getName).orElse(""));
        Optional<Service> service = state.service(task.getServiceId());
        if (service.filter(Service::hasGlobal).isEmpty()) {
            source.setSlot(task.getSlot());
            service.ifPresent(existing -> source.setSlots(existing.getReplicated().getReplicas()));
        }
        return source.build();
    }

    private static String taskName(ClusterState state, Task task) {
        return LogSelection.serviceName(state, task.getServiceId()) + "." + task.getSlot() + "."
                + task.getId().substring(0, Math.min(12, task.getId().length()));
    }
}
