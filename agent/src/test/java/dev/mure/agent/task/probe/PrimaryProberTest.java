package dev.mure.agent.task.probe;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.agent.runtime.ContainerRef;
import dev.mure.agent.runtime.ContainerRuntime;
import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.runtime.NodeScope;
import dev.mure.agent.runtime.RunningCommand;
import dev.mure.agent.runtime.TaskAccess;
import dev.mure.agent.task.probe.PrimaryProber.Result;
import dev.mure.v1.TaskInput;
import dev.mure.v1.TaskOutput;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests the prober with a command that runs until the test gives it an exit code. */
@Timeout(60)
class PrimaryProberTest implements RunningCommand {

    private static final ContainerRef CONTAINER = new ContainerRef("a", "container-a");
    private static final int ENGINE_FAILS = -1;

    private final Semaphore runs = new Semaphore(0);
    private final Semaphore changes = new Semaphore(0);
    private final BlockingQueue<Integer> exitCodes = new LinkedBlockingQueue<>();
    private final TaskAccess access = stub(TaskAccess.class, (_, _, _) -> this);
    private final PrimaryProber prober = new PrimaryProber(new NodeScope("cluster", "prober-test"),
            stub(ContainerRuntime.class,
                    (_, method, _) -> method.getName().equals("access") ? access : Optional.empty()),
            changes::release);

    private static <T> T stub(Class<T> type, InvocationHandler handler) {
        return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[]{type}, handler));
    }

    @Override
    public TaskOutput read() throws ContainerRuntimeException, InterruptedException {
        runs.release();
        int code = exitCodes.take();
        if (code == ENGINE_FAILS) {
            throw new ContainerRuntimeException(ContainerRuntimeException.Kind.UNREACHABLE, "no response");
        }
        return TaskOutput.newBuilder().setExitCode(code).build();
    }

    @Override
    public void write(TaskInput input) {
        throw new UnsupportedOperationException();
    }

    @Override
    public void close() {
        // There is no connection.
    }

    @AfterEach
    void stop() {
        prober.stop();
    }

    private void watch(long query, Result reported) {
        prober.watch(CONTAINER, List.of("leads"), query, reported);
    }

    /** Ends the current run, and returns once the next one has begun. */
    private void exitWith(int code) throws InterruptedException {
        exitCodes.add(code);
        runs.acquire();
    }

    @Test
    void runsRegularlyAndReportsOnlyChanges() throws InterruptedException {
        watch(0, Result.NONE);
        runs.acquire();

        exitWith(0);
        exitWith(0);

        assertThat(prober.result()).isEqualTo(new Result(true, 0));
        assertThat(changes.availablePermits()).isOne();
    }

    @Test
    void onlyARunThatBeganAfterAQueryAnswersIt() throws InterruptedException {
        watch(0, Result.NONE);
        runs.acquire();

        watch(7, Result.NONE);
        exitWith(1);
        assertThat(prober.result()).isEqualTo(Result.NONE);

        exitCodes.add(1);
        changes.acquire();
        assertThat(prober.result()).isEqualTo(new Result(false, 7));
    }

    @Test
    void anAdoptedRoleOutlastsAFailureOfTheEngineButNotItsCommand() throws InterruptedException {
        watch(0, new Result(true, 0));
        runs.acquire();

        watch(7, Result.NONE);
        exitWith(ENGINE_FAILS);
        assertThat(prober.result()).isEqualTo(new Result(true, 0));

        prober.watch(CONTAINER, List.of(), 0, Result.NONE);
        assertThat(prober.result()).isEqualTo(Result.NONE);
    }
}
