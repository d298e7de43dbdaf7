package dev.mure.agent.task;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mure.agent.logs.SavedLogs;
import dev.mure.agent.runtime.ContainerRef;
import dev.mure.agent.runtime.ContainerRuntime;
import dev.mure.agent.runtime.DiskMonitor;
import dev.mure.agent.runtime.ExistingContainer;
import dev.mure.agent.runtime.NetworkAccess;
import dev.mure.agent.runtime.images.PushedImageProvider;
import dev.mure.agent.streams.TaskStreams;
import dev.mure.features.ProtoTime;
import dev.mure.v1.AgentStreamMessage;
import dev.mure.v1.Assignment;
import dev.mure.v1.Assignments;
import dev.mure.v1.DispatchGrpc;
import dev.mure.v1.LogLine;
import dev.mure.v1.LogLines;
import dev.mure.v1.LogPart;
import dev.mure.v1.LogPosition;
import dev.mure.v1.LogRange;
import dev.mure.v1.OpenStream;
import dev.mure.v1.TaskInput;
import dev.mure.v1.TaskOutput;
import dev.mure.v1.TaskSpec;
import dev.mure.v1.TaskState;
import dev.mure.v1.TaskStatus;
import dev.mure.v1.VolumeDeletion;
import io.grpc.Server;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.inprocess.InProcessServerBuilder;
import io.grpc.stub.StreamObserver;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Reads the output of real hooks as a manager does. */
@Timeout(120)
abstract class HookOutputContract implements StatusSink {

    static final Duration TIMEOUT = Duration.ofSeconds(30);
    static final int HOUR = 3_600;
    /** Discards its error output, on which the shell would report a child that has got the signal too. */
    private static final String PROGRAM = "exec 2>&-; trap 'echo signal; exit' TERM; echo $$ >pid; echo ready;"
            + " while :; do sleep 0.05; done";

    @TempDir
    Path state;

    /** Unique, because the processes of a hook are found on the whole host. */
    private final String taskId = UUID.randomUUID().toString();
    final TaskSpec.Builder spec = TaskSpec.newBuilder();
    volatile TaskStatus status = TaskStatus.getDefaultInstance();
    private final String address = InProcessServerBuilder.generateName();
    private final BlockingQueue<Read> reads = new LinkedBlockingQueue<>();
    private Server manager;
    private ContainerRuntime runtime;
    private SavedLogs savedLogs;
    private TaskRegistry registry;
    private TaskStreams streams;

    abstract ContainerRuntime openRuntime() throws Exception;

    /** Returns an image with a shell. */
    abstract String image();

    /** Returns a directory in which the task can write. */
    abstract String directory();

    @BeforeEach
    void start() throws Exception {
        manager = InProcessServerBuilder.forName(address).addService(new DispatchGrpc.DispatchImplBase() {
            @Override
            public StreamObserver<AgentStreamMessage> serveStream(StreamObserver<TaskInput> responses) {
                Read read = new Read(responses);
                reads.add(read);
                return read;
            }
        }).build().start();
        spec.getContainerBuilder().setImage(image()).setDir(directory());
        startAgent();
    }

    @AfterEach
    void removeTask() throws Exception {
        registry.close();
        for (ExistingContainer found : runtime.listContainers(SupervisionTestBase.SCOPE)) {
            runtime.remove(found.container());
        }
        stopAgent();
        manager.shutdownNow();
    }

    @Test
    void everyReadHasTheOutputInItsPlace() throws Exception {
        addHook("echo first");
        addHook("printf unterminated >&2");
        addHook("echo failing; exit 1");
        run();
        stop();
        List<String> all = List.of("ready", "first", "stderr: unterminated", "failing", "signal");

        assertEveryRead(all);
        restartAgent();
        assertEveryRead(all);

        registry.apply(SupervisionTestBase.changed(assignment(TaskState.TASK_STATE_REMOVE, HOUR)));
        await().atMost(TIMEOUT).until(() -> runtime.find(SupervisionTestBase.SCOPE, taskId).isEmpty());
        registry.apply(Assignments.newBuilder().addDeletedTaskIds(taskId).build());
        await().atMost(TIMEOUT).untilAsserted(() -> assertThat(state.resolve("hook-logs")).isEmptyDirectory());
        assertEveryRead(all);
    }

    private void assertEveryRead(List<String> all) throws Exception {
        List<LogLine> lines = read(LogPart.newBuilder()).lines();
        assertThat(texts(lines)).isEqualTo(all);
        assertThat(lines).map(line -> ProtoTime.toInstant(line.getAt())).isSorted();
        for (int i = 0; i <= all.size(); i++) {
            List<String> rest = all.subList(i, all.size());
            for (boolean follow : List.of(false, true)) {
                LogRange range = LogRange.newBuilder().setFollow(follow).build();
                Read tail = read(LogPart.newBuilder().setRange(range.toBuilder().setTail(rest.size())));
                assertThat(texts(tail.lines())).as("tail").isEqualTo(rest);
                if (i < all.size()) {
                    assertThat(textsOf(LogPart.newBuilder().setRange(range.toBuilder().setSince(lines.get(i).getAt()))))
                            .as("since").isEqualTo(rest);
                }
                if (i > 0) {
                    LogLine last = lines.get(i - 1);
                    assertThat(textsOf(LogPart.newBuilder().setRange(range)
                            .setAfter(LogPosition.newBuilder().setAt(last.getAt()).setNumber(last.getNumber()))))
                            .as("resumed").isEqualTo(rest);
                }
            }
        }
        assertThat(textsOf(LogPart.newBuilder().setSearch(true).setRange(LogRange.newBuilder().setGrep("fail"))))
                .containsExactly("failing");
    }

    @Test
    void aFollowerSeesARunningHookAndWhatItLeftAtItsTimeout() throws Exception {
        addHook("printf 'waiting\\nstill'; exec sleep 3600");
        run();
        Read follower = open(LogPart.newBuilder().setRange(LogRange.newBuilder().setFollow(true)));
        await().atMost(TIMEOUT).until(() -> follower.caughtUp().isPresent());

        assign(TaskState.TASK_STATE_SHUTDOWN, HOUR);
        await().atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(texts(follower.lines())).containsExactly("ready", "waiting"));
        Read meanwhile = read(LogPart.newBuilder().setRange(LogRange.newBuilder().setTail(0)));
        assign(TaskState.TASK_STATE_SHUTDOWN, 3);
        await().atMost(TIMEOUT).until(() -> status.getContainer().hasFailedHook());
        assign(TaskState.TASK_STATE_SHUTDOWN, HOUR);

        follower.ended.await();
        assertThat(texts(follower.lines())).containsExactly("ready", "waiting", "still", "signal");
        assertThat(textsOf(LogPart.newBuilder().setAfter(meanwhile.caughtUp().orElseThrow())))
                .containsExactly("still", "signal");
        assertThat(status.getContainer().getFailedHook().getOutcome()).startsWith("timed out");
    }

    @Test
    void aHookThatEndsWithItsTaskLeavesItsOutput() throws Exception {
        addHook("printf bye; read pid <pid; kill $pid; exec sleep 3600");
        run();
        Read follower = open(LogPart.newBuilder().setRange(LogRange.newBuilder().setFollow(true)));

        stop();

        follower.ended.await();
        assertThat(texts(follower.lines())).containsExactlyInAnyOrder("ready", "bye", "signal");
    }

    @Test
    void charactersSurviveTheReadsOfALongLine() throws Exception {
        // The line is longer than a read, whose size is no multiple of the three bytes of a character.
        addHook("s=$(printf '\\342\\202\\254'); for i in 1 2 3 4 5 6 7 8 9 a b c d e f; do s=$s$s; done; echo $s");
        run();

        stop();

        assertThat(textsOf(LogPart.newBuilder())).containsExactly("ready", "€".repeat(1 << 15), "signal");
    }

    @Test
    void aHookThatPrintsWithoutEndIsCutOff() throws Exception {
        addHook("while :; do echo more and more; done");
        run();

        assign(TaskState.TASK_STATE_SHUTDOWN, HOUR);
        await().atMost(TIMEOUT).untilAsserted(() -> assertThat(textsOf(LogPart.newBuilder()).getLast())
                .isEqualTo("stderr: mure: the stop hooks' output beyond 256 KiB is omitted"));
        assign(TaskState.TASK_STATE_SHUTDOWN, 0);

        awaitState(TaskState.TASK_STATE_SHUTDOWN);
        assertThat(Files.size(state.resolve("hook-logs/" + taskId))).isLessThan(257 << 10);
    }

    @Test
    void aRestartedAgentDeletesTheOutputOfTasksThatAreGone() throws Exception {
        Path file = Files.createFile(Files.createDirectories(state.resolve("hook-logs")).resolve("gone"));

        restartAgent();

        assertThat(file).doesNotExist();
    }

    private void addHook(String script) {
        spec.addPreStopBuilder().addAllCommand(List.of("/bin/sh", "-c", script));
    }

    /** Does not wait by reading the log, which would give a plain process's first line its time. */
    private void run() throws Exception {
        spec.getContainerBuilder()
                .addAllCommand(List.of("/bin/sh", "-c", PROGRAM));
        assign(TaskState.TASK_STATE_RUNNING, HOUR);
        awaitState(TaskState.TASK_STATE_RUNNING);
        ContainerRef container = new ContainerRef(taskId, status.getContainer().getId());
        await().atMost(TIMEOUT).until(() -> runtime.logs(container, 1).contains("ready"));
    }

    private void stop() {
        assign(TaskState.TASK_STATE_SHUTDOWN, HOUR);
        awaitState(TaskState.TASK_STATE_SHUTDOWN);
    }

    void awaitState(TaskState expected) {
        await().atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(status.getState()).as(status.getError()).isEqualTo(expected));
    }

    void assign(TaskState desired, int graceSeconds) {
        registry.apply(SupervisionTestBase.changed(assignment(desired, graceSeconds)));
    }

    private Assignment assignment(TaskState desired, int graceSeconds) {
        spec.getContainerBuilder().getStopGracePeriodBuilder().setSeconds(graceSeconds);
        return SupervisionTestBase.assignment(taskId, desired).toBuilder().setServiceId("web").setSpec(spec)
                .setObserved(status.getState()).setContainer(status.getContainer()).build();
    }

    private void startAgent() throws Exception {
        runtime = openRuntime();
        savedLogs = SavedLogs.open(state, runtime.access(), InstantSource.system());
        registry = new TaskRegistry("node", runtime, NetworkAccess.NONE, PushedImageProvider.NONE, this,
                SupervisionSettings.defaults(), true, () -> {}, Optional.of(savedLogs), new DiskMonitor(),
                StopRecords.open(state, new DiskMonitor()));
        registry.adopt("cluster");
        streams = new TaskStreams(runtime, () -> SupervisionTestBase.SCOPE,
                name -> InProcessChannelBuilder.forName(name).build(), Optional.of(savedLogs));
    }

    private void stopAgent() {
        streams.close();
        registry.close();
        savedLogs.close();
        runtime.close();
    }

    private void restartAgent() throws Exception {
        stopAgent();
        startAgent();
    }

    private Read open(LogPart.Builder part) throws Exception {
        streams.open(OpenStream.newBuilder().setTaskId(taskId).setManagerAddress(address).setLog(part).build());
        return reads.take();
    }

    private Read read(LogPart.Builder part) throws Exception {
        Read read = open(part);
        read.ended.await();
        assertThat(read.outputs).map(TaskOutput::getTrouble).allMatch(String::isEmpty);
        return read;
    }

    List<String> textsOf(LogPart.Builder part) throws Exception {
        return texts(read(part).lines());
    }

    private static List<String> texts(List<LogLine> lines) {
        return lines.stream().map(line -> (line.getErrorOutput() ? "stderr: " : "")
                + line.getText().toStringUtf8().replaceFirst("\n$", "")).toList();
    }

    @Override
    public void report(String id, TaskStatus latest, ReportPriority priority) {
        status = latest;
    }

    @Override
    public void report(VolumeDeletion volume) {}

    /** The manager's end of a log stream. */
    private static final class Read implements StreamObserver<AgentStreamMessage> {

        private final StreamObserver<TaskInput> responses;
        private final List<TaskOutput> outputs = new CopyOnWriteArrayList<>();
        private final CountDownLatch ended = new CountDownLatch(1);

        Read(StreamObserver<TaskInput> responses) {
            this.responses = responses;
        }

        List<LogLine> lines() {
            return outputs.stream().flatMap(output -> output.getLog().getLinesList().stream()).toList();
        }

        Optional<LogPosition> caughtUp() {
            return outputs.stream().map(TaskOutput::getLog).filter(LogLines::hasCaughtUp).map(LogLines::getCaughtUp)
                    .findFirst();
        }

        @Override
        public void onNext(AgentStreamMessage message) {
            outputs.add(message.getOutput());
        }

        @Override
        public void onError(Throwable error) {
            ended.countDown();
        }

        @Override
        public void onCompleted() {
            responses.onCompleted();
            ended.countDown();
        }
    }
}
