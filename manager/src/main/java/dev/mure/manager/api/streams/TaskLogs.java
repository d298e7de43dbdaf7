package dev.mure.manager.api.streams;

import dev.mure.manager.api.common.AppliedState;
import dev.mure.manager.api.common.StreamThread;
import dev.mure.manager.state.limits.Limits;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.AgentStreamMessage;
import dev.mure.v1.LogLine;
import dev.mure.v1.LogLines;
import dev.mure.v1.LogPart;
import dev.mure.v1.LogPosition;
import dev.mure.v1.LogRange;
import dev.mure.v1.LogSource;
import dev.mure.v1.Node;
import dev.mure.v1.OpenStream;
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
import java.util.Collection;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.function.Function;

/**
 * Streams task logs to clients. Each reader has its own streams to the agents, so a slow reader does not affect the
 * others.
 */
public final class TaskLogs {

    private static final Duration TIMEOUT = Duration.ofSeconds(5);
    private static final Duration PAUSE = Duration.ofSeconds(1);

    /**
     * The tasks whose logs are requested.
     *
     * @param serviceIds resolves the ids of their services
     * @param taskId a single task; if empty, all tasks of the services
     */
    public record Selection(Function<ClusterState, List<String>> serviceIds, Optional<String> taskId) {

        private Collection<Task> tasks(ClusterState state) {
            return taskId.isPresent()
                    ? state.task(taskId.get()).stream().toList()
                    : serviceIds.apply(state).stream().flatMap(id -> state.tasksOfService(id).stream()).toList();
        }

        /** True if more tasks may still start to write logs. */
        private boolean mayGrow(ClusterState state) {
            return taskId.isPresent()
                    ? state.task(taskId.get())
                            .filter(task -> !hasLog(task) && !TaskStates.ended(task.getStatus().getState()))
                            .isPresent()
                    : serviceIds.apply(state).stream().flatMap(id -> state.service(id).stream())
                            .anyMatch(service -> !service.getRemoved());
        }
    }

    private final AppliedState state;
    private final AgentStreams agents;
    private final Semaphore places = new Semaphore(Limits.LOG_READERS);

    public TaskLogs(AppliedState state, AgentStreams agents) {
        this.state = state;
        this.agents = agents;
    }

    /**
     * Starts streaming and returns immediately.
     *
     * @param received by task id, the position up to which the client has already read
     */
    public void read(Selection selection, LogRange range, Map<String, LogPosition> received,
            StreamObserver<ReadLogsResponse> out) {
        BlockingCall<Void, ReadLogsResponse> client = BlockingCall.answering(out);
        if (!places.tryAcquire()) {
            client.fail(Status.RESOURCE_EXHAUSTED
                    .withDescription("this manager has " + Limits.LOG_READERS + " readers of logs: ask another one")
                    .asException());
            return;
        }
        StreamThread.start("logs", () -> {
            try {
                new Reader(selection, range, received).send(client);
            } finally {
                places.release();
            }
        });
    }

    /** The log stream of one client. */
    private final class Reader {

        private final Selection selection;
        private final LogRange range;
        private final Map<String, LogPosition> received;
        private final LogMerger merge = new LogMerger(TIMEOUT, System::nanoTime);
        private final Set<String> known = new HashSet<>();
        private final Set<String> told = new HashSet<>();

        Reader(Selection selection, LogRange range, Map<String, LogPosition> received) {
            this.selection = selection;
            this.range = range;
            this.received = received;
        }

        void send(BlockingCall<Void, ReadLogsResponse> client) {
            try (ExecutorService threads =
                    Executors.newThreadPerTaskExecutor(Thread.ofVirtual().name("log-source-", 0).factory())) {
                try {
                    threads.execute(() -> look(threads));
                    threads.execute(() -> stopWith(client));
                    for (Optional<ReadLogsResponse> next = merge.take(); next.isPresent(); next = merge.take()) {
                        client.write(next.get());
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
        private void stopWith(BlockingCall<Void, ReadLogsResponse> client) {
            try {
                Optional<Void> _ = client.read();
            } catch (StatusException e) {
                // The client has disconnected.
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
            merge.stop();
        }

        /** Adds the existing tasks and, if the client follows the log, new tasks as they appear. */
        private void look(ExecutorService threads) {
            try (AppliedState.Changes changes = state.subscribe("logs",
                    delta -> delta.restored()
                            || !Collections.disjoint(delta.services(), selection.serviceIds.apply(state.current())))) {
                while (true) {
                    ClusterState now = state.current();
                    known.removeIf(id -> now.task(id).isEmpty());
                    for (Task task : selection.tasks(now)) {
                        if (!hasLog(task) || known.contains(task.getId())) {
                            continue;
                        }
                        if (merge.size() >= Limits.LOG_TASKS) {
                            say("only " + Limits.LOG_TASKS + " tasks can be read at a time: name one to read another");
                        } else {
                            known.add(task.getId());
                            merge.add(task.getId(), ReadLogsResponse.newBuilder().setSource(source(now, task)).build());
                            threads.execute(() -> bring(task));
                        }
                    }
                    if (!range.getFollow() || !selection.mayGrow(now)) {
                        merge.close();
                        return;
                    }
                    var _ = changes.next();
                }
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        }

        private void bring(Task task) {
            Optional<LogPosition> position = Optional.ofNullable(received.get(task.getId()));
            try {
                while (true) {
                    try {
                        bring(task, position);
                        break;
                    } catch (Broken e) {
                        position = e.position;
                        say(task, e.why, e.forGood);
                        merge.passOver(task.getId());
                        if (e.forGood || !range.getFollow() || state.current().task(task.getId()).isEmpty()) {
                            break;
                        }
                        Thread.sleep(PAUSE);
                    }
                }
                merge.end(task.getId());
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        }

        private void bring(Task task, Optional<LogPosition> from) throws Broken, InterruptedException {
            Optional<LogPosition> position = from;
            LogPart.Builder part = LogPart.newBuilder().setRange(range);
            from.ifPresent(part::setAfter);
            try {
                BlockingCall<AgentStreamMessage, TaskInput> stream =
                        agents.open(task, OpenStream.newBuilder().setLog(part));
                try {
                    for (Optional<AgentStreamMessage> next = stream.read(); next.isPresent(); next = stream.read()) {
                        TaskOutput output = next.get().getOutput();
                        if (output.hasTrouble()) {
                            throw new Broken(output.getTrouble(), true, position);
                        }
                        merge.put(task.getId(), output.getLog());
                        position = behind(output.getLog()).or(() -> from);
                    }
                } finally {
                    stream.complete();
                }
            } catch (StatusException e) {
                throw new Broken(Optional.ofNullable(e.getStatus().getDescription()).orElse("no answer"),
                        e.getStatus().getCode() == Status.Code.FAILED_PRECONDITION, position);
            }
        }

        /** Reports a problem once per unreachable node, and once per task whose log cannot be read. */
        private void say(Task task, String why, boolean aboutTask) {
            ClusterState now = state.current();
            String node = now.node(task.getNodeId()).map(Node::getName).orElse(task.getNodeId());
            String what = aboutTask
                    ? name(now, task) + "@" + node + ": " + why
                    : "node " + node + " can't be reached: what its tasks write is missing";
            say(what);
        }

        private void say(String trouble) {
            synchronized (told) {
                if (!told.add(trouble)) {
                    return;
                }
            }
            merge.say(ReadLogsResponse.newBuilder().setTrouble(trouble).build());
        }
    }

    /** Thrown when a stream ends before the log does. */
    private static final class Broken extends Exception {

        private static final long serialVersionUID = 1L;

        private final String why;
        private final boolean forGood;
        private final transient Optional<LogPosition> position;

        Broken(String why, boolean forGood, Optional<LogPosition> position) {
            super(why);
            this.why = why;
            this.forGood = forGood;
            this.position = position;
        }
    }

    private static Optional<LogPosition> behind(LogLines part) {
        if (part.hasCaughtUp()) {
            return Optional.of(part.getCaughtUp());
        }
        if (part.getLinesCount() == 0) {
            return Optional.empty();
        }
        LogLine last = part.getLines(part.getLinesCount() - 1);
        return Optional.of(LogPosition.newBuilder().setAt(last.getAt()).setNumber(last.getNumber()).build());
    }

    /** True if the task's process was started. */
    private static boolean hasLog(Task task) {
        TaskState observed = task.getStatus().getState();
        return !task.getNodeId().isEmpty() && task.getStatus().hasContainer()
                && observed.getNumber() >= TaskState.TASK_STATE_STARTING_VALUE
                && observed != TaskState.TASK_STATE_REJECTED;
    }

    private static LogSource source(ClusterState state, Task task) {
        LogSource.Builder source = LogSource.newBuilder()
                .setTaskId(task.getId())
                .setServiceId(task.getServiceId())
                .setNodeId(task.getNodeId())
                .setNodeName(state.node(task.getNodeId()).map(Node::getName).orElse(""));
        state.service(task.getServiceId()).ifPresent(service -> {
            source.setServiceName(service.getName());
            if (service.hasReplicated()) {
                source.setSlot(task.getSlot()).setSlots(service.getReplicated().getReplicas());
            }
        });
        return source.build();
    }

    private static String name(ClusterState state, Task task) {
        return state.service(task.getServiceId()).map(Service::getName).orElse("") + "." + task.getSlot() + "."
                + task.getId().substring(0, Math.min(12, task.getId().length()));
    }
}
