package dev.mure.manager.simulator;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.LongConsumer;
import org.junit.jupiter.api.Test;

class SimulationRunnerTest {
    private final List<Long> seeds = new ArrayList<>();

    @Test
    void continuesAfterFailuresAndGroupsThemByInvariant() {
        SimulationRunner runner = runner(seed -> {
            Invariant.CAPACITY.check(seed % 2 == 1, "even", seed);
            Invariant.FIRST_BATCH.check(seed != 3, "three", seed);
            Objects.checkIndex(seed, 5);
        });

        runner.run(1, 6);

        assertThatThrownBy(runner::assertPassed).hasMessageContainingAll("5 of 6 failed",
                "CAPACITY: even, with the seeds [2, 4, 6]", "FIRST_BATCH: three, with the seeds [3]",
                "IndexOutOfBoundsException at SimulationRunnerTest.java", "manager/simulate trace sample 5");
    }

    @Test
    void onlyARunOfTheDefaultSizeMustExerciseEveryInvariant() {
        SimulationRunner runner = runner(_ -> {});

        runner.run(1, 2);
        assertThat(runner.hasPassed()).isTrue();

        runner.run(1, 3);
        assertThatThrownBy(runner::assertPassed).hasMessageContaining("Never exercised: [CAPACITY]");
    }

    @Test
    void addsHistoriesUntilARareInvariantIsExercised() {
        SimulationRunner runner = runner(seed -> {
            if (seed == 5) {
                Invariant.CAPACITY.check(true, "never");
            }
        });

        runner.run(1, 3);

        assertThat(runner.hasPassed()).isTrue();
        assertThat(seeds).containsExactly(1L, 2L, 3L, 4L, 5L);
    }

    @Test
    void aSearchStopsAtTheFirstFailure() {
        runner(seed -> Invariant.CAPACITY.check(seed < 2, "too high")).runUntilFailure(1, 100);

        assertThat(seeds).containsExactly(1L, 2L);
    }

    private SimulationRunner runner(LongConsumer history) {
        return new SimulationRunner("sample", 3, List.of("CAPACITY"), (seed, _) -> {
            seeds.add(seed);
            history.accept(seed);
        });
    }
}
