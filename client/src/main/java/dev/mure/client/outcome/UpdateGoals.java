package dev.mure.client.outcome;

import dev.mure.v1.UpdateGoal;
import dev.mure.v1.UpdateGoal.Kind;

/** Creates the goals of requests. */
public final class UpdateGoals {
    private UpdateGoals() {}

    public static UpdateGoal stable() {
        return UpdateGoal.getDefaultInstance();
    }

    public static UpdateGoal update(long revision) {
        return UpdateGoal.newBuilder().setKind(Kind.UPDATE).setRevision(revision).build();
    }

    public static UpdateGoal rollback(long revision) {
        return UpdateGoal.newBuilder().setKind(Kind.ROLLBACK).setRevision(revision).build();
    }

    public static UpdateGoal run(long number) {
        return UpdateGoal.newBuilder().setKind(Kind.RUN).setRun(number).build();
    }

    public static UpdateGoal latestRollout() {
        return UpdateGoal.newBuilder().setKind(Kind.LATEST_ROLLOUT).build();
    }
}
