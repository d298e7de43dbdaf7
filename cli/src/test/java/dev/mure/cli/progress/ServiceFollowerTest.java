package dev.mure.cli.progress;

import static dev.mure.cli.testing.SampleViews.progress;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import dev.mure.cli.process.CommandException;
import dev.mure.cli.process.ExitCode;
import dev.mure.cli.testing.FakeTime;
import dev.mure.cli.testing.ManagerWatch;
import dev.mure.cli.testing.SampleViews;
import dev.mure.client.outcome.UpdateGoals;
import dev.mure.v1.RolloutState;
import dev.mure.v1.UpdateGoal;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Queue;
import org.junit.jupiter.api.Test;

class ServiceFollowerTest {
    private final FakeTime time = new FakeTime();
    private final List<ProgressSnapshot> shown = new ArrayList<>();

    /** Returns the given events in order, and afterwards advances the clock until the outcome is due. */
    private final class ScriptedSource implements ProgressSource {
        private final ManagerWatch watch;
        private final Queue<Event> events;

        ScriptedSource(UpdateGoal goal, Event... events) {
            this.watch = new ManagerWatch(goal);
            this.events = new ArrayDeque<>(Arrays.asList(events));
        }

        @Override
        public Event next(Duration timeout) {
            Event event = events.poll();
            if (event == null) {
                time.sleep(timeout);
                return watch.onTimePassed(time.nanoTime()).<Event>map(Changed::new).orElse(new TimedOut());
            }
            return event instanceof Changed(var state) ? new Changed(watch.onChange(state, time.nanoTime())) : event;
        }

        @Override
        public void close() {}
    }

    private void follow(UpdateGoal goal, ProgressSource.Event... events) {
        new ServiceFollower(new ScriptedSource(goal, events), new Convergence("redis", goal), shown::add, time)
                .follow();
    }

    @Test
    void followsANewServiceUntilItsTasksAreStable() {
        follow(UpdateGoals.stable(), new ProgressSource.Changed(progress(1)),
                new ProgressSource.Changed(
                        progress(1, SampleViews.running(1, 1), SampleViews.running(2, 1), SampleViews.running(3, 1))));

        assertThat(time.elapsed()).isEqualTo(Duration.ofSeconds(5));
        assertThat(shown).extracting(ProgressSnapshot::verification).containsSubsequence(
                new ProgressSnapshot.NotStarted(),
                new ProgressSnapshot.Waiting(5),
                new ProgressSnapshot.Waiting(4), new ProgressSnapshot.Waiting(3), new ProgressSnapshot.Waiting(2),
                new ProgressSnapshot.Waiting(1),
                new ProgressSnapshot.Converged("redis", ""));
    }

    @Test
    void returnsImmediatelyIfTheRolloutIsComplete() {
        follow(UpdateGoals.update(0),
                new ProgressSource.Changed(
                        progress(2, SampleViews.rollout(RolloutState.ROLLOUT_STATE_COMPLETED, "update completed"),
                                SampleViews.running(1, 2), SampleViews.running(2, 2), SampleViews.running(3, 2))));

        assertThat(time.elapsed()).isZero();
    }

    @Test
    void failsWhenTheUpdateIsPaused() {
        assertThatExceptionOfType(RolloutStoppedException.class)
                .isThrownBy(() -> follow(UpdateGoals.update(0),
                        new ProgressSource.Changed(
                                progress(2, SampleViews.rollout(RolloutState.ROLLOUT_STATE_PAUSED, "why")))))
                .withMessage("service update paused: why");
        assertThat(shown).hasSize(1);
    }

    @Test
    void failsWhenTheServiceIsRemovedOrTheManagersAreLost() {
        assertThatExceptionOfType(CommandException.class)
                .isThrownBy(() -> follow(UpdateGoals.update(0), new ProgressSource.Removed()))
                .withMessage("the service was removed");
        CommandException lost = new CommandException(ExitCode.UNREACHABLE, "lost");
        assertThatExceptionOfType(CommandException.class)
                .isThrownBy(() -> follow(UpdateGoals.update(0), new ProgressSource.Failed(lost)))
                .isSameAs(lost);
    }
}
