package dev.mure.agent.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

import dev.mure.v1.ContainerSpec;
import dev.mure.v1.HealthConfig;
import dev.mure.v1.TaskCommand;
import dev.mure.v1.TaskOutput;
import dev.mure.v1.Ulimit;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Contract tests for the behaviour that task supervision requires of every {@link ContainerRuntime}. */
@Timeout(120)
public abstract class ContainerRuntimeContract extends RuntimeTestBase {

    /**
     * Returns an image like {@link #image} with the health check {@link #HEALTH_CHECK}, which runs every 100 ms and is
     * unhealthy after two failures.
     */
    protected abstract String imageWithHealthCheck();

    /** Returns a path at which a task can write a file that no other task writes. */
    protected abstract String scratchFile();

    /** Returns an image that its registry or store reports as nonexistent. */
    protected abstract String missingImage();

    @Test
    void appliesUlimitsAndOomScoreAdjustment() throws Exception {
        ContainerSpec.Builder spec = ContainerSpec.newBuilder()
                .addUlimits(Ulimit.newBuilder().setName("nofile").setSoft(99).setHard(111))
                .setOomScoreAdj(321);
        ContainerRef container = runtime.prepare(scope,
                request("ulimit -Sn; ulimit -Hn; read score </proc/self/oom_score_adj; echo $score", spec))
                .container();
        runtime.start(container);
        assertThat(runtime.await(container)).isEqualTo(new ContainerState.Exited(0, ""));
        assertThat(runtime.logs(container, 3)).containsExactly("99", "111", "321");
    }

    @Test
    void describesItself() throws Exception {
        assertThat(runtime.describe().runtime()).isIn("docker", "process");
        assertThat(runtime.describe().version()).isNotEmpty();
    }

    @Test
    void aContainerIsCreatedRunsAndExits() throws Exception {
        ExistingContainer prepared = prepare("exit 0");
        assertThat(prepared.state()).isEqualTo(new ContainerState.Created());
        assertThat(state(prepared)).isEqualTo(new ContainerState.Created());

        runtime.start(prepared.container());

        assertThat(runtime.await(prepared.container())).isEqualTo(new ContainerState.Exited(0, ""));
        assertThat(state(prepared)).isEqualTo(new ContainerState.Exited(0, ""));
    }

    @Test
    void reportsTheExitCode() throws Exception {
        ExistingContainer prepared = prepare("exit 3");
        runtime.start(prepared.container());
        assertThat(runtime.await(prepared.container())).isEqualTo(new ContainerState.Exited(3, ""));
    }

    @Test
    void aRunningContainerHasAPid() throws Exception {
        ContainerRef container = start(RUN_UNTIL_STOPPED);
        assertThat(runtime.find(scope, container.taskId())).get()
                .extracting(ExistingContainer::state)
                .isInstanceOfSatisfying(ContainerState.Running.class,
                        running -> assertThat(running.pid()).isPositive());
    }

    @Test
    void prepareIsIdempotent() throws Exception {
        ContainerRequest request = request("exit 0", ContainerSpec.newBuilder());
        ExistingContainer first = runtime.prepare(scope, request);
        assertThat(runtime.prepare(scope, request)).isEqualTo(first);
        assertThat(runtime.listContainers(scope)).containsExactly(first);
    }

    @Test
    void startIsIdempotent() throws Exception {
        ContainerRef container = start("echo once; " + RUN_UNTIL_STOPPED);
        runtime.start(container);
        awaitOutput(container, "once");
        stop(container);
        assertThat(runtime.logs(container, 10)).containsOnlyOnce("once");
    }

    @Test
    void stopSendsSigtermFirst() throws Exception {
        ContainerRef container = start("trap 'echo asked; exit 7' TERM; echo ready; while :; do sleep 0.1; done");
        awaitOutput(container, "ready");

        stop(container);

        assertThat(runtime.await(container)).isEqualTo(new ContainerState.Exited(7, ""));
        assertThat(runtime.logs(container, 10)).contains("asked");
    }

    @Test
    void killEndsAContainerThatIgnoresItsStopSignal() throws Exception {
        ContainerRef container = start("trap '' TERM; echo ready; while :; do sleep 0.1; done");
        awaitOutput(container, "ready");

        StopSignal signal = runtime.stopSignal(container).orElseThrow();
        signal.send();
        runtime.kill(container);
        // Both may race with the exit.
        signal.send();
        runtime.kill(container);

        assertThat(runtime.await(container)).isEqualTo(new ContainerState.Exited(137, ""));
    }

    @Test
    void stopUsesTheStopSignalOfTheSpec() throws Exception {
        ContainerRequest request = request("trap 'exit 9' USR1; echo ready; while :; do sleep 0.1; done",
                ContainerSpec.newBuilder().setStopSignal("SIGUSR1")
                        .setStopGracePeriod(com.google.protobuf.Duration.newBuilder().setNanos(300_000_000)));
        ContainerRef container = runtime.prepare(scope, request).container();
        runtime.start(container);
        awaitOutput(container, "ready");

        stop(container);

        assertThat(runtime.await(container)).isEqualTo(new ContainerState.Exited(9, ""));
    }

    /** The signal must not be lost between the shim, the shell and the command. */
    @Test
    void stopReachesACommandThatWasJustStarted() throws Exception {
        for (int i = 0; i < 10; i++) {
            ContainerRef container = runtime.prepare(scope, request(ContainerSpec.newBuilder()
                    .setImage(image())
                    .addAllCommand(List.of("sleep", "1000"))
                    .setStopSignal("SIGKILL")
                    .build())).container();
            runtime.start(container);
            runtime.stopSignal(container).orElseThrow().send();
            assertThat(runtime.await(container)).isEqualTo(new ContainerState.Exited(137, ""));
        }
    }

    @Test
    void aWaitingThreadReturnsWhenTheContainerStops() throws Exception {
        ContainerRef container = start(RUN_UNTIL_STOPPED);
        try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
            Future<ContainerState> exit = threads.submit(() -> runtime.await(container));
            stop(container);
            assertThat(exit).succeedsWithin(TIMEOUT).isInstanceOf(ContainerState.Exited.class);
        }
    }

    @Test
    void waitingForTheExitCanBeInterrupted() throws Exception {
        ContainerRef container = start(RUN_UNTIL_STOPPED);
        try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
            var thread = new java.util.concurrent.CompletableFuture<Thread>();
            Future<Boolean> interrupted = threads.submit(() -> {
                thread.complete(Thread.currentThread());
                try {
                    runtime.await(container);
                    return false;
                } catch (InterruptedException e) {
                    return true;
                }
            });
            thread.get().interrupt();
            assertThat(interrupted).succeedsWithin(TIMEOUT).isEqualTo(true);
        }
        assertThat(stateOf(container)).isInstanceOf(ContainerState.Running.class);
    }

    @Test
    void environmentArgumentsAndDirectoryReachTheCommand() throws Exception {
        ContainerSpec spec = ContainerSpec.newBuilder()
                .setImage(image())
                .addAllCommand(List.of("/bin/sh", "-c", "echo \"$GREETING $0 $1\"; pwd"))
                .addAllArgs(List.of("first", "second word"))
                .addEnv("GREETING=hello world")
                .setDir("/proc")
                .build();
        ContainerRef container = runtime.prepare(scope, request(spec)).container();
        runtime.start(container);
        runtime.await(container);
        assertThat(runtime.logs(container, 10)).containsExactly("hello world first second word", "/proc");
        assertThat(runtime.logs(container, 1)).containsExactly("/proc");
    }

    /** Includes variables that an intermediate shell would drop or use itself. */
    @Test
    void passesVariablesWithAnyNameAndValue() throws Exception {
        List<String> variables = List.of("discovery.type=single-node", "a-b=1", "folder=/srv", "pid=7", "IFS=:", "-i=",
                "text=\"two\"  'words' $HOME \\n ${pid}\nand a line\n");
        ContainerSpec spec = ContainerSpec.newBuilder()
                .setImage(image())
                .addAllCommand(List.of("sleep", "1000"))
                .addAllEnv(variables)
                .setStopSignal("SIGKILL")
                .build();
        ContainerRef container = runtime.prepare(scope, request(spec)).container();
        runtime.start(container);
        await().atMost(TIMEOUT).untilAsserted(() -> {
            long pid = ((ContainerState.Running) stateOf(container)).pid();
            assertThat(Files.readString(Path.of("/proc", Long.toString(pid), "environ")).split("\0", -1))
                    .containsAll(variables);
        });
    }

    @Test
    void aMissingImageIsAnImageFailure() {
        ContainerSpec spec = ContainerSpec.newBuilder().setImage(missingImage()).build();
        assertThatExceptionOfType(ContainerRuntimeException.class)
                .isThrownBy(() -> runtime.prepare(scope, request(spec)))
                .withMessageStartingWith("No such image: " + missingImage())
                .extracting(ContainerRuntimeException::kind)
                .isEqualTo(ContainerRuntimeException.Kind.IMAGE);
    }

    @Test
    void aMissingCommandIsAnApplicationFailure() throws Exception {
        for (String command : List.of("/not/there", "not-there")) {
            ContainerSpec spec = ContainerSpec.newBuilder().setImage(image()).addCommand(command).build();
            ExistingContainer prepared = runtime.prepare(scope, request(spec));
            assertThatExceptionOfType(ContainerRuntimeException.class)
                    .isThrownBy(() -> runtime.start(prepared.container()))
                    .withMessageStartingWith("starting container failed: ")
                    .withMessageContaining(command)
                    .extracting(ContainerRuntimeException::kind)
                    .isEqualTo(ContainerRuntimeException.Kind.APPLICATION);
        }
    }

    @Test
    void aRestartedAgentAdoptsRunningContainers() throws Exception {
        ContainerRef container = start("trap 'exit 4' TERM; echo ready; while :; do sleep 0.1; done");
        awaitOutput(container, "ready");
        runtime.close();

        runtime = openTracked(scope);

        assertThat(runtime.listContainers(scope)).singleElement().satisfies(existing -> {
            assertThat(existing.container()).isEqualTo(container);
            assertThat(existing.state()).isInstanceOf(ContainerState.Running.class);
        });
        try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
            Future<ContainerState> exit = threads.submit(() -> runtime.await(container));
            stop(container);
            assertThat(exit).succeedsWithin(TIMEOUT).isEqualTo(new ContainerState.Exited(4, ""));
        }
    }

    @Test
    void aRestartedAgentFindsTheExitCodeOfATaskThatExitedMeanwhile() throws Exception {
        ContainerRef container = start("sleep 0.5; exit 5");
        runtime.close();

        await().atMost(TIMEOUT).untilAsserted(() -> {
            runtime = openTracked(scope);
            assertThat(runtime.listContainers(scope))
                    .containsExactly(new ExistingContainer(container, new ContainerState.Exited(5, "")));
        });
        assertThat(runtime.await(container)).isEqualTo(new ContainerState.Exited(5, ""));
    }

    @Test
    void nodesOnOneHostSeeOnlyTheirOwnContainers() throws Exception {
        NodeScope neighbour = new NodeScope(scope.clusterId(), "node-2");
        NodeScope otherCluster = new NodeScope("cluster-" + UUID.randomUUID(), "node-1");
        ContainerRef container = start(RUN_UNTIL_STOPPED);

        for (NodeScope other : List.of(neighbour, otherCluster)) {
            ContainerRuntime otherRuntime = openTracked(other);
            assertThat(otherRuntime.listContainers(other)).isEmpty();
            assertThat(otherRuntime.find(other, container.taskId())).isEmpty();
        }
        assertThat(runtime.listContainers(scope)).hasSize(1);
    }

    @Test
    void removesARunningContainer() throws Exception {
        ContainerRef container = start(RUN_UNTIL_STOPPED);
        runtime.remove(container);
        assertThat(runtime.listContainers(scope)).isEmpty();
        assertThat(runtime.await(container)).isEqualTo(new ContainerState.Absent());
    }

    @Test
    void stoppingOrRemovingAnAbsentContainerIsANoOp() throws Exception {
        ContainerRef container = prepare("exit 0").container();
        runtime.remove(container);
        runtime.remove(container);
        stop(container);
        assertThat(runtime.find(scope, container.taskId())).isEmpty();
    }

    @Test
    void stoppingAnUnstartedContainerIsANoOp() throws Exception {
        ExistingContainer prepared = prepare("exit 0");
        stop(prepared.container());
        assertThat(state(prepared)).isEqualTo(new ContainerState.Created());
    }

    @Test
    void anExitedContainerStaysUntilItIsRemoved() throws Exception {
        ContainerRef container = start("echo last words; exit 1");
        runtime.await(container);
        stop(container);
        assertThat(runtime.logs(container, 10)).containsExactly("last words");
        assertThat(stateOf(container)).isEqualTo(new ContainerState.Exited(1, ""));
    }

    @Test
    void aTaskIsHealthyWhenItsCheckSucceeds() throws Exception {
        ContainerRef container = startWithHealthCheck("exit 0", RUN_UNTIL_STOPPED);
        assertThat(awaitHealthMatching(container, health -> !(health instanceof ContainerHealth.Starting)))
                .isEqualTo(new ContainerHealth.Healthy());
        assertThat(healthOf(container)).isEqualTo(new ContainerHealth.Healthy());
    }

    @Test
    void failingChecksMakeATaskUnhealthyAndTheStatusPersists() throws Exception {
        ContainerRef container = startWithHealthCheck("echo no; echo answer; exit 1", RUN_UNTIL_STOPPED);
        ContainerHealth unhealthy = new ContainerHealth.Unhealthy("no answer");
        assertThat(runtime.awaitHealth(container, new ContainerHealth.Starting())).contains(unhealthy);
        assertThat(runtime.lastFailedCheck(container)).get().returns("exit code 1", FailedCheck::outcome)
                .matches(check -> check.output().strip().equals("no\nanswer"));

        stop(container);

        assertThat(healthOf(container)).isEqualTo(unhealthy);
        runtime.close();
        runtime = openTracked(scope);
        assertThat(runtime.find(scope, container.taskId())).get().satisfies(existing -> {
            assertThat(existing.state()).isInstanceOf(ContainerState.Exited.class);
            assertThat(existing.health()).isEqualTo(unhealthy);
        });
    }

    @Test
    void aHealthyTaskCanBecomeUnhealthyAndRecover() throws Exception {
        ContainerRef container =
                startWithImageHealthCheck("echo ok >>$F; " + RUN_UNTIL_STOPPED, HealthConfig.newBuilder());
        assertThat(awaitHealthMatching(container, health -> health instanceof ContainerHealth.Healthy)).isNotNull();
        exec(container, "echo bad >>$F");
        assertThat(runtime.awaitHealth(container, new ContainerHealth.Healthy()))
                .contains(new ContainerHealth.Unhealthy("not ok: bad"));
        exec(container, "echo ok >>$F");
        assertThat(runtime.awaitHealth(container, new ContainerHealth.Unhealthy("not ok: bad")))
                .contains(new ContainerHealth.Healthy());
    }

    @Test
    void theSpecCanDisableTheImageHealthCheck() throws Exception {
        ContainerRef container =
                startWithImageHealthCheck(RUN_UNTIL_STOPPED, HealthConfig.newBuilder().addTest("NONE"));
        assertThat(healthOf(container)).isEqualTo(new ContainerHealth.None());
    }

    @Test
    void theSpecCanOverrideSettingsOfTheImageHealthCheck() throws Exception {
        ContainerRef container = startWithImageHealthCheck(RUN_UNTIL_STOPPED, HealthConfig.newBuilder().setRetries(1));
        assertThat(runtime.awaitHealth(container, new ContainerHealth.Starting())).get()
                .isInstanceOf(ContainerHealth.Unhealthy.class);
    }

    @Test
    void failuresInTheStartPeriodDoNotCount() throws Exception {
        ContainerRef container = startWithHealthCheck("read n <$F; n=$((n+1)); echo $n >$F; [ $n -gt 3 ]",
                "echo 0 >$F; " + RUN_UNTIL_STOPPED,
                check -> check.setRetries(1).setStartPeriod(seconds(60)).setStartInterval(check.getInterval()));
        assertThat(runtime.awaitHealth(container, new ContainerHealth.Starting()))
                .contains(new ContainerHealth.Healthy());
    }

    @Test
    void aCheckThatTimesOutFails() throws Exception {
        // If a check times out while Engine 20.10 is still starting it, inspections block until the check exits. So the
        // timeout outlasts a slow start, and the check exits before an inspection would time out.
        ContainerRef container = startWithHealthCheck("sleep 12", RUN_UNTIL_STOPPED,
                check -> check.setRetries(1).setTimeout(seconds(4)));
        assertThat(runtime.awaitHealth(container, new ContainerHealth.Starting())).get()
                .isInstanceOfSatisfying(ContainerHealth.Unhealthy.class,
                        unhealthy -> assertThat(unhealthy.output()).startsWith("Health check exceeded timeout"));
    }

    @Test
    void aRestartedAgentRecoversTheHealthStatus() throws Exception {
        ContainerRef container = startWithHealthCheck("exit 0", RUN_UNTIL_STOPPED);
        awaitHealthMatching(container, health -> health instanceof ContainerHealth.Healthy);
        runtime.close();

        runtime = openTracked(scope);

        assertThat(healthOf(container)).isInstanceOfAny(ContainerHealth.Starting.class, ContainerHealth.Healthy.class);
        assertThat(awaitHealthMatching(container, health -> !(health instanceof ContainerHealth.Starting)))
                .isEqualTo(new ContainerHealth.Healthy());
    }

    @Test
    void waitingForHealthReturnsWhenTheContainerExits() throws Exception {
        ContainerRef container = startWithHealthCheck("exit 0", RUN_UNTIL_STOPPED);
        awaitHealthMatching(container, health -> health instanceof ContainerHealth.Healthy);
        stop(container);
        assertThat(runtime.awaitHealth(container, new ContainerHealth.Healthy())).isEmpty();
    }

    @Test
    void waitingForHealthCanBeInterrupted() throws Exception {
        ContainerRef container =
                startWithHealthCheck("exit 0", RUN_UNTIL_STOPPED, check -> check.setInterval(seconds(60)));
        try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
            var thread = new java.util.concurrent.CompletableFuture<Thread>();
            Future<Boolean> interrupted = threads.submit(() -> {
                thread.complete(Thread.currentThread());
                try {
                    runtime.awaitHealth(container, new ContainerHealth.Starting());
                    return false;
                } catch (InterruptedException e) {
                    return true;
                }
            });
            thread.get().interrupt();
            assertThat(interrupted).succeedsWithin(TIMEOUT).isEqualTo(true);
        }
        assertThat(stateOf(container)).isInstanceOf(ContainerState.Running.class);
    }

    /**
     * The check of {@link #imageWithHealthCheck}: passes while the last line of the file named by the variable F is
     * `ok`. Tests append lines, so that the check never reads a half-written file.
     */
    public static final String HEALTH_CHECK =
            "while read line; do x=$line; done <\"$F\"; [ \"$x\" = ok ] || { echo \"not ok: $x\"; exit 1; }";

    private ContainerRef startWithHealthCheck(String check, String script) throws Exception {
        return startWithHealthCheck(check, script, _ -> {
            // Keep the defaults.
        });
    }

    private ContainerRef startWithHealthCheck(String check, String script, Consumer<HealthConfig.Builder> overrides)
            throws Exception {
        HealthConfig.Builder health = HealthConfig.newBuilder()
                .addTest("CMD-SHELL")
                .addTest(check)
                .setInterval(millis(100))
                .setTimeout(seconds(20))
                .setRetries(2);
        overrides.accept(health);
        return startContainer(image(), script, health.build());
    }

    private ContainerRef startWithImageHealthCheck(String script, HealthConfig.Builder overrides) throws Exception {
        return startContainer(imageWithHealthCheck(), script, overrides.build());
    }

    private ContainerRef startContainer(String image, String script, HealthConfig health) throws Exception {
        ContainerSpec spec = ContainerSpec.newBuilder()
                .setImage(image)
                .addAllCommand(List.of("/bin/sh", "-c", script))
                .addEnv("F=" + scratchFile())
                .setHealth(health)
                .build();
        ContainerRef container = runtime.prepare(scope, request(spec)).container();
        assertThat(runtime.start(container).state()).isInstanceOf(ContainerState.Running.class);
        return container;
    }

    private void exec(ContainerRef container, String script) throws Exception {
        TaskCommand request = TaskCommand.newBuilder().addAllCommand(List.of("/bin/sh", "-c", script)).build();
        try (RunningCommand command = runtime.access().exec(container, request)) {
            TaskOutput output = command.read();
            while (!output.hasExitCode()) {
                output = command.read();
            }
            assertThat(output.getExitCode()).isZero();
        }
    }

    private ContainerHealth healthOf(ContainerRef container) throws Exception {
        return runtime.find(scope, container.taskId()).orElseThrow().health();
    }

    private ContainerHealth awaitHealthMatching(ContainerRef container, Predicate<ContainerHealth> condition)
            throws Exception {
        ContainerHealth health = healthOf(container);
        while (!condition.test(health)) {
            health = runtime.awaitHealth(container, health).orElseThrow();
        }
        return health;
    }

    private static com.google.protobuf.Duration seconds(int seconds) {
        return com.google.protobuf.Duration.newBuilder().setSeconds(seconds).build();
    }

    private static com.google.protobuf.Duration millis(int millis) {
        return com.google.protobuf.Duration.newBuilder().setNanos(millis * 1_000_000).build();
    }

    /** A script that runs until it receives SIGTERM. */
    protected static final String RUN_UNTIL_STOPPED = "trap 'exit 0' TERM; while :; do sleep 0.1; done";

    private ContainerState state(ExistingContainer existing) throws Exception {
        return stateOf(existing.container());
    }
}
