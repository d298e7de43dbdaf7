package dev.mure.agent;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.agent.runtime.ContainerRuntime;
import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.runtime.RuntimeDescription;
import dev.mure.agent.runtime.SpecSupport;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class EngineMonitorTest {

    private static final RuntimeDescription ENGINE =
            new RuntimeDescription("docker", "28", new SpecSupport(List.of(), List.of()), false);

    private final BlockingQueue<String> invocations = new SynchronousQueue<>();

    @Test
    void rarelyDescribesAResponsiveEngine() throws InterruptedException {
        assertThat(firstCalls(32, 0)).startsWith("describe", "ping").filteredOn("describe"::equals)
                .hasSizeBetween(2, 4);
    }

    /** The engine may have been upgraded in the meantime. */
    @Test
    void describesTheEngineImmediatelyAfterAnOutage() throws InterruptedException {
        assertThat(firstCalls(6, 4)).endsWith("ping", "describe", "ping");
    }

    /**
     * Returns the names of the monitor's first calls to the runtime.
     *
     * @param failingCall the 1-based number of the call that fails; 0 for none
     */
    private List<String> firstCalls(int count, int failingCall) throws InterruptedException {
        AtomicInteger number = new AtomicInteger();
        ContainerRuntime runtime = (ContainerRuntime) Proxy.newProxyInstance(getClass().getClassLoader(),
                new Class<?>[]{ContainerRuntime.class}, (_, method, _) -> {
                    invocations.put(method.getName());
                    if (number.incrementAndGet() == failingCall) {
                        throw new ContainerRuntimeException(ContainerRuntimeException.Kind.UNREACHABLE, "gone");
                    }
                    return ENGINE;
                });
        List<String> calls = new ArrayList<>();
        try (EngineMonitor _ = EngineMonitor.start(runtime, Duration.ZERO)) {
            while (calls.size() < count) {
                calls.add(invocations.take());
            }
        }
        return calls;
    }
}
