package dev.mure.agent.runtime.docker.images;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.runtime.ContainerRuntimeException.Kind;
import dev.mure.agent.runtime.docker.images.SharedPulls.RetryPolicy;
import dev.mure.node.registry.ImageName;
import dev.mure.node.registry.StoredLogin;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests tasks of one node that pull the same image from an unreliable registry. */
@Timeout(60)
class SharedPullsTest {

    private static final Duration SOON = Duration.ofSeconds(20);
    private static final Duration NEVER = Duration.ofHours(1);
    private final ContainerRuntimeException busy = new ContainerRuntimeException(Kind.REGISTRY, "registry r is busy");

    private final ExecutorService tasks = Executors.newVirtualThreadPerTaskExecutor();
    private final AtomicInteger asked = new AtomicInteger();
    /** Each permit lets one pull attempt finish. */
    private final Semaphore answers = new Semaphore(0);
    private final AtomicReference<Optional<ContainerRuntimeException>> answer = new AtomicReference<>(Optional.empty());
    private final List<String> told = new CopyOnWriteArrayList<>();

    @AfterEach
    void end() {
        tasks.shutdownNow();
    }

    private SharedPulls pulls(Duration firstPause, Duration longestPause, Duration limit) {
        return new SharedPulls(this::ask, new RetryPolicy(firstPause, longestPause, limit));
    }

    private void ask(RegistryAccess access, Consumer<String> silence)
            throws ContainerRuntimeException, InterruptedException {
        asked.incrementAndGet();
        answers.acquire();
        if (answer.get().isPresent()) {
            throw answer.get().get();
        }
    }

    private static RegistryAccess access(String login) {
        return new RegistryAccess(ImageName.parse("r.example/web:1"), Optional.of(new StoredLogin(login, "p", "")),
                true, "");
    }

    private Future<?> task(SharedPulls pulls, String login) {
        return tasks.submit(() -> {
            pulls.pull(access(login), told::add);
            return true;
        });
    }

    @Test
    void anImageIsPulledOnceForAllThatWaitForIt() {
        SharedPulls pulls = pulls(NEVER, NEVER, NEVER);
        List<Future<?>> waiting = List.of(task(pulls, "ann"), task(pulls, "ann"), task(pulls, "ann"));
        await().atMost(SOON).until(() -> told.size() == 3);
        answers.release();
        assertThat(waiting).allSatisfy(task -> assertThat(task).succeedsWithin(SOON));
        assertThat(asked).hasValue(1);
    }

    @Test
    void whenARegistryAnswersAgainAllGoOnWithOneRequest() {
        SharedPulls pulls = pulls(Duration.ofMillis(50), Duration.ofMillis(50), NEVER);
        answer.set(Optional.of(busy));
        answers.release(3);
        List<Future<?>> waiting = List.of(task(pulls, "ann"), task(pulls, "ann"));
        await().atMost(SOON).until(() -> asked.get() == 4);
        assertThat(told).contains("registry r is busy; retrying within a minute");
        answer.set(Optional.empty());
        answers.release();
        assertThat(waiting).allSatisfy(task -> assertThat(task).succeedsWithin(SOON));
        assertThat(asked).hasValue(4);
    }

    @Test
    void aTaskThatComesLaterSharesThePauseAndAnotherLoginDoesNot() {
        SharedPulls pulls = pulls(NEVER, NEVER, NEVER);
        answer.set(Optional.of(busy));
        answers.release();
        Future<?> first = task(pulls, "ann");
        await().atMost(SOON).until(() -> told.contains("registry r is busy; retrying within a minute"));
        told.clear();
        Future<?> second = task(pulls, "ann");
        await().atMost(SOON).until(() -> told.contains("registry r is busy; retrying within a minute"));
        assertThat(asked).hasValue(1);
        answer.set(Optional.empty());
        answers.release();
        assertThat(task(pulls, "bob")).succeedsWithin(SOON);
        assertThat(first).isNotDone();
        assertThat(second).isNotDone();
    }

    @Test
    void whoIsBrokenOffLeavesThePullToTheOthers() {
        SharedPulls pulls = pulls(NEVER, NEVER, NEVER);
        Future<?> first = task(pulls, "ann");
        await().atMost(SOON).until(() -> asked.get() == 1);
        Future<?> second = task(pulls, "ann");
        await().atMost(SOON).until(() -> told.size() == 2);
        first.cancel(true);
        await().atMost(SOON).until(() -> asked.get() == 2);
        answers.release();
        assertThat(second).succeedsWithin(SOON);
    }

    @Test
    void whatOnlyAnotherImageMendsIsToldToAllAtOnce() {
        SharedPulls pulls = pulls(NEVER, NEVER, NEVER);
        answer.set(Optional.of(new ContainerRuntimeException(Kind.IMAGE, "No such image")));
        List<Future<?>> waiting = List.of(task(pulls, "ann"), task(pulls, "ann"));
        await().atMost(SOON).until(() -> told.size() == 2);
        answers.release();
        assertThat(waiting).allSatisfy(task -> assertThat(task).failsWithin(SOON).withThrowableThat()
                .withMessageContaining("No such image"));
    }

    @Test
    void afterAWhileAnotherNodeIsToTry() {
        SharedPulls pulls = pulls(Duration.ofMillis(1), Duration.ofMillis(2), Duration.ofMillis(20));
        answer.set(Optional.of(busy));
        answers.release(100_000);
        assertThatExceptionOfType(ContainerRuntimeException.class)
                .isThrownBy(() -> pulls.pull(access("ann"), told::add))
                .withMessage("registry r is busy").extracting(ContainerRuntimeException::kind).isEqualTo(Kind.REGISTRY);
        assertThat(asked).hasValueGreaterThan(1);
    }
}
