package dev.mure.manager.simulator;

import static dev.mure.manager.simulator.SimulationKind.ARRIVALS;
import static dev.mure.manager.simulator.SimulationKind.BINDS;
import static dev.mure.manager.simulator.SimulationKind.HISTORIES;
import static dev.mure.manager.simulator.SimulationKind.MAINTENANCE;
import static dev.mure.manager.simulator.SimulationKind.MEMBERS;
import static dev.mure.manager.simulator.SimulationKind.MOVES;
import static dev.mure.manager.simulator.SimulationKind.PLANS;
import static dev.mure.manager.simulator.SimulationKind.PRIMARIES;
import static dev.mure.manager.simulator.SimulationKind.PROVISIONAL;
import static dev.mure.manager.simulator.SimulationKind.RESUMES;
import static dev.mure.manager.simulator.SimulationKind.SKIPPED;
import static dev.mure.manager.simulator.SimulationKind.STOPS;
import static dev.mure.manager.simulator.SimulationKind.TEAMS;
import static dev.mure.manager.simulator.SimulationKind.WORKERS;
import static dev.mure.manager.simulator.SimulationKind.WRITERS;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Names the rules that the simulator checks, each with the simulation that must exercise it. The table in
 * docs/developers/simulator.md states them.
 */
enum Invariant {
    TASK_STATES_ADVANCE(HISTORIES),
    ONE_TASK_PER_SLOT(HISTORIES),
    STOP_HAS_REASON(HISTORIES),
    SUCCESSOR_PREPARED(HISTORIES),
    LIVE_TASK_RETAINED(HISTORIES),
    RESTART_POLICY(HISTORIES),
    CAPACITY(HISTORIES),
    HOST_PORTS(HISTORIES),
    CONVERGENCE(HISTORIES),
    DISRUPTION_BUDGET(HISTORIES),
    FIRST_BATCH(HISTORIES),
    PARALLELISM(HISTORIES),
    START_FIRST(HISTORIES),
    REPLACED_IN_TURN(HISTORIES),
    MIN_HEALTHY(HISTORIES),
    PAUSE_HOLDS(HISTORIES),
    PAUSE_HAS_CAUSE(HISTORIES),
    EMPTY_SLOT_PASSED(STOPS),
    EXCLUDED_NODES_LAST(STOPS),
    UNAVAILABLE_LEAVE_FIRST(STOPS),
    HANDOVER_HOLDS(STOPS),
    GOOD_RELEASE_COMPLETES(STOPS),
    GOOD_RELEASE_STABLE(STOPS),
    TOKEN_PINS_REVISIONS(STOPS),
    PROGRESS_DEADLINE(HISTORIES),
    FAILURE_COUNT(HISTORIES),
    FAILURE_ACTION(HISTORIES),
    COMPLETED_IS_CURRENT(HISTORIES),
    ROLLOUT_STATUS(HISTORIES),
    STAGE_LIMIT(HISTORIES),
    STAGE_KEEPS_OLD_TASK(HISTORIES),
    STAGE_NEEDS_VERDICT(HISTORIES),
    BAD_RELEASE_JUDGED(HISTORIES),
    STABLE_HAS_RUN(HISTORIES),
    TARGET_HAS_RUN(HISTORIES),
    JOB_RUNS_ONCE(HISTORIES),
    JOB_CONCURRENCY(HISTORIES),
    JOB_TIMEOUT(HISTORIES),
    ONE_RUN_PER_DUE_TIME(HISTORIES),
    RUNS_DO_NOT_OVERLAP(HISTORIES),
    TASK_FOLLOWS_VOLUME(HISTORIES),
    REPLICAS_SHARE_VOLUME(HISTORIES),
    REMOVED_WRITER_STOPS_FIRST(HISTORIES),
    UNROUTED_BEFORE_STOP(HISTORIES),
    NODE_NUMBERS(HISTORIES),
    ADDRESSES(HISTORIES),
    FILES_IMMUTABLE(HISTORIES),
    FILES_AVAILABLE(HISTORIES),
    FEATURE_LEVEL(HISTORIES),
    EVENTS_MATCH_STATE(HISTORIES),
    REPLICAS_AGREE(HISTORIES),
    NOTHING_MISSED(HISTORIES),
    SESSIONS_WOKEN(HISTORIES),

    ROTATION_REACHES_ALL(TEAMS),
    ROTATION_KEEPS_RELEASE(TEAMS),
    GOOD_RELEASE_NOT_REJECTED(TEAMS),
    GOOD_RELEASE_RETAINED(TEAMS),
    FAILING_RELEASE_NOT_STABLE(TEAMS),
    FAILURE_REPORTED(TEAMS),
    TARGET_NOT_BAD(TEAMS),
    LAST_GOOD_RELEASE(TEAMS),
    NAMED_TARGET(TEAMS),
    ROLLBACK_KEEPS_CONTENT(TEAMS),
    ONLY_CONTENT_RESTORED(TEAMS),
    OLD_CONTENT_REPORTED(TEAMS),
    UPGRADE_STAYS(TEAMS),
    DOWNGRADE_WARNED(TEAMS),
    NO_ACCIDENTAL_DOWNGRADE(TEAMS),
    ROLLS_BACK_ONCE(TEAMS),
    EXPLAIN_REPAIRS(TEAMS),
    MIGRATION_RUNS_ONCE(TEAMS),
    PROTECTION_STAYS(TEAMS),

    ONE_WRITER(MOVES),
    CURRENT_DATA(MOVES),

    TASK_FOLLOWS_DIRECTORY(BINDS),
    NO_EMPTY_DIRECTORY(BINDS),
    DEPARTURE_REPORTED(BINDS),

    EXISTING_DATA_USED(ARRIVALS),

    ABANDONED_NEVER_STARTS(WORKERS),
    SLOW_STOP_FAILS_NOTHING(WORKERS),
    HOOKS_APPLY_IN_PLACE(WORKERS),

    RESUME_COSTS_NO_REPLICA(RESUMES),

    FAILING_CHECK_HOLDS(PROVISIONAL),

    EXCLUSIVE_MOUNT(WRITERS),

    PRIMARY_LAST(PRIMARIES),
    KEPT_TASK_COUNTS(PRIMARIES),

    MEMBERS_LEAVE_FROM_THE_TOP(MEMBERS),
    SLOT_RESTARTS_ONCE(MEMBERS),
    REGISTRY_EMPTIES_NO_SLOT(MEMBERS),

    STOPPED_BEFORE_JOB(MAINTENANCE),

    PLANNER_RECOVERS(SKIPPED),

    PLAN_COMES_TRUE(PLANS),
    PLAN_NAMES_RELEASE(PLANS);

    /** A failed check. Failures with the same heading are reported together. */
    static final class Violation extends AssertionError {
        private final String heading;

        private Violation(String heading, String details, @Nullable Throwable cause) {
            super(heading + " " + details, cause);
            this.heading = heading;
        }

        String heading() {
            return heading;
        }
    }

    private final SimulationKind exercisedBy;

    Invariant(SimulationKind exercisedBy) {
        this.exercisedBy = exercisedBy;
    }

    SimulationKind exercisedBy() {
        return exercisedBy;
    }

    /**
     * Counts the invariant as exercised, and throws unless it holds. So test a precondition before the call, not in it.
     *
     * @param problem a constant text
     * @param subjects formatted only after a failure
     */
    void check(boolean holds, String problem, @Nullable Object... subjects) {
        Coverage.record(name());
        if (!holds) {
            throw new Violation(name() + ": " + problem, Trace.describe(Arrays.asList(subjects)), null);
        }
    }

    /** Runs assertions that compare two results of the product with each other, and so need no oracle. */
    void verify(Runnable assertions) {
        Coverage.record(name());
        try {
            assertions.run();
        } catch (AssertionError e) {
            throw new Violation(name() + ": the results differ", "", e);
        }
    }
}
