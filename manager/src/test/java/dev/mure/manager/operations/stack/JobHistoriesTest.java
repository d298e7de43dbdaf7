package dev.mure.manager.operations.stack;

import static dev.mure.manager.operations.stack.StackScenario.job;
import static dev.mure.v1.RolloutState.ROLLOUT_STATE_COMPLETED;
import static dev.mure.v1.RolloutState.ROLLOUT_STATE_ROLLBACK_COMPLETED;
import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.manager.operations.service.RemoveService;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.testing.Fuzz;
import dev.mure.v1.RestartPolicy;
import dev.mure.v1.Task;
import dev.mure.v1.TaskSpec;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Takes a stack with a migration job through random histories. No deployment may complete with an image of the job
 * that has never succeeded, a good release always deploys, and a rollback neither runs the job nor removes the stack.
 */
@Tag("random")
class JobHistoriesTest {

    enum Action {
        // Deployments
        RELEASE, FAILING_JOB, UNPREPARABLE_JOB, FAILING_WEB, NEW_WEB, INACTIVE_JOB, DROPPED_JOB, PRUNED_JOB,
        // Deployments that the next action interrupts
        START_RELEASE, START_FAILING_JOB,
        // Rollbacks
        ROLLBACK, ROLLBACK_TO_1, ROLLBACK_TO_2, ROLLBACK_TO_3,
        // Changes of the job by hand
        RUN, FAILING_RUN, FORCED_RUN, REMOVAL
    }

    private static final String JOB = "shop_migrate";

    private final StackScenario shop = new StackScenario();
    private final Set<String> succeededImages = new HashSet<>();
    private String jobInFile = "job:0";
    private boolean hasCompleted;

    static Stream<List<Action>> histories() {
        return IntStream.range(0, Fuzz.runs() / 4).mapToObj(Fuzz::random).map(JobHistoriesTest::history);
    }

    /** Releases and rollbacks are more frequent, because the other actions matter only together with them. */
    private static List<Action> history(Random random) {
        return Stream.generate(() -> switch (random.nextInt(7)) {
            case 0 -> Action.RELEASE;
            case 1 -> Action.ROLLBACK;
            default -> Action.values()[random.nextInt(Action.values().length)];
        }).limit(random.nextInt(2, 8)).toList();
    }

    @ParameterizedTest
    @MethodSource("histories")
    void onlyAJobThatHasSucceededCountsAsDone(List<Action> history) throws RejectedException {
        for (int i = 0; i < history.size(); i++) {
            take(history.get(i), i + 1);
        }

        // Whichever image the job was left with, a deployment of just that one is the likeliest to skip it.
        if (hasJob()) {
            deploy(shop.spec("migrate").getTask().getContainer().getImage(), "web:last");
        }
    }

    private void take(Action action, int release) throws RejectedException {
        String web = "web:" + release;
        switch (action) {
            case RELEASE -> deploy("job:" + release, web);
            case FAILING_JOB -> deploy("crash:" + release, web);
            case UNPREPARABLE_JOB -> deploy("bad:" + release, web);
            case FAILING_WEB -> deploy("job:" + release, "crash:" + release);
            case NEW_WEB -> deploy(jobInFile, web);
            case INACTIVE_JOB -> deployWithoutJob(shop.deactivate("migrate"), web, false);
            case DROPPED_JOB -> deployWithoutJob(shop.without("migrate"), web, false);
            case PRUNED_JOB -> deployWithoutJob(shop.without("migrate"), web, true);
            case START_RELEASE -> start("job:" + release, web);
            case START_FAILING_JOB -> start("crash:" + release, web);
            case ROLLBACK -> rollBackTo(0);
            case ROLLBACK_TO_1 -> rollBackTo(1);
            case ROLLBACK_TO_2 -> rollBackTo(2);
            case ROLLBACK_TO_3 -> rollBackTo(3);
            case RUN -> runByHand(task -> task.getContainerBuilder().setImage("job:" + release));
            case FAILING_RUN -> runByHand(task -> task.getContainerBuilder().setImage("crash:" + release));
            case FORCED_RUN -> runByHand(task -> task.setForceUpdate(task.getForceUpdate() + 1));
            case REMOVAL -> removeJob();
        }
    }

    private void start(String job, String web) throws RejectedException {
        jobInFile = job;
        shop.service("migrate", job, job()).service("web", web, "migrate").deploy();
        shop.advance(1);
    }

    private void deploy(String job, String web) throws RejectedException {
        start(job, web);
        finish();
        boolean isGood = job.startsWith("job") && web.startsWith("web");
        assertThat(shop.view().getState()).as("%s with %s: %s", job, web, shop.view().getMessage())
                .isEqualTo(isGood ? ROLLOUT_STATE_COMPLETED : ROLLOUT_STATE_ROLLBACK_COMPLETED);
        if (isGood) {
            assertThat(succeededImages).contains(job);
        }
    }

    private void deployWithoutJob(StackScenario files, String web, boolean prune) throws RejectedException {
        files.service("web", web).deploy(prune);
        finish();
    }

    private void rollBackTo(int deployment) {
        boolean wasIdle = hasCompleted && !shop.isInProgress();
        List<String> earlierTasks = jobTasks().stream().map(Task::getId).toList();
        try {
            shop.rollBackTo(deployment);
        } catch (RejectedException _) {
            return; // This history has no such deployment.
        }
        finish();
        assertThat(shop.view().getState()).isIn(ROLLOUT_STATE_COMPLETED, ROLLOUT_STATE_ROLLBACK_COMPLETED);
        if (wasIdle) {
            assertThat(shop.runningImages()).contains("web=web:");
            assertThat(jobTasks()).filteredOn(task -> !task.hasRestart()).extracting(Task::getId)
                    .isSubsetOf(earlierTasks);
        }
    }

    private void runByHand(Consumer<TaskSpec.Builder> change) throws RejectedException {
        if (hasJob()) {
            shop.updateManually("migrate", spec -> {
                change.accept(spec.getTaskBuilder());
                spec.getTaskBuilder().getRestartBuilder().setCondition(RestartPolicy.Condition.NONE);
                return spec;
            });
            advance(5);
        }
    }

    private void removeJob() throws RejectedException {
        if (hasJob()) {
            shop.decide(new RemoveService(JOB));
            advance(5);
        }
    }

    private void finish() {
        for (int i = 0; i < 1800 && shop.isInProgress(); i++) {
            advance(1);
        }
        hasCompleted |= shop.view().getState() == ROLLOUT_STATE_COMPLETED;
    }

    /** Advances time, and lets each task of the job that runs succeed. */
    private void advance(int seconds) {
        for (int i = 0; i < seconds; i++) {
            shop.advance(1);
            for (Task task : jobTasks()) {
                if (TaskStates.isRunning(task)) {
                    succeededImages.add(shop.state().revision(task.getServiceId(), task.getRevision()).orElseThrow()
                            .getTask().getContainer().getImage());
                    shop.completeJob("migrate");
                }
            }
        }
    }

    private boolean hasJob() {
        return shop.state().serviceByName(JOB).isPresent();
    }

    private List<Task> jobTasks() {
        return shop.state().serviceByName(JOB).stream()
                .flatMap(job -> shop.state().tasksOfService(job.getId()).stream()).toList();
    }
}
