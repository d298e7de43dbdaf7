package dev.mure.cli.command.service;

import dev.mure.cli.command.Invocation;
import dev.mure.cli.connect.Code;
import dev.mure.cli.connect.ControlClient;
import dev.mure.cli.connect.ControlException;
import dev.mure.cli.process.CommandException;
import dev.mure.cli.process.ExitCode;
import dev.mure.cli.process.TimeSource;
import dev.mure.cli.progress.Convergence;
import dev.mure.node.Deadline;
import dev.mure.v1.FailureKind;
import dev.mure.v1.GetServiceRequest;
import dev.mure.v1.GetServiceResponse;
import dev.mure.v1.ImageChoice;
import dev.mure.v1.PauseCause;
import dev.mure.v1.Rollout;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.ServiceView;
import dev.mure.v1.UpdateServiceRequest;
import dev.mure.v1.UpdateServiceResponse;
import java.time.Duration;
import java.util.concurrent.ThreadLocalRandom;

/** Updates a service's spec by read-modify-write, and retries when a concurrent update causes a version conflict. */
final class ServiceUpdater {
    /** Maximum time to retry while other clients change the same service. */
    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    private static final int SHORTEST_PAUSE_MILLIS = 20;
    private static final int MOST_DOUBLINGS = 5;

    /** A change to a spec. Applied again to the newer spec after a version conflict. */
    @FunctionalInterface
    interface Change {
        ServiceSpec apply(ServiceSpec current);

        /** Sets the request fields that are not part of the spec. */
        default void complete(UpdateServiceRequest.Builder request) {}
    }

    /**
     * An update prepared from one read of a service.
     *
     * @param index the state index of the read
     * @param request the request that would apply the change
     */
    record Planned(ServiceView before, long index, UpdateServiceRequest request) {
        boolean changesNothing() {
            return request.getSpec().equals(before.getSpec()) && !request.hasRegistryLogin()
                    && request.getImageChoice() != ImageChoice.IMAGE_CHOICE_LOOK_UP;
        }

        /**
         * True if the request supplies a registry login while the rollout is paused because nodes could not pull the
         * image.
         */
        boolean mendsPause() {
            Rollout rollout = before.getRollout();
            return request.hasRegistryLogin() && rollout.getPauseCause() == PauseCause.PAUSE_CAUSE_FAILURE
                    && rollout.getFailure().getKind() == FailureKind.FAILURE_KIND_IMAGE;
        }
    }

    /**
     * The result of an update.
     *
     * @param before the service before the update
     * @param sent false if there was nothing to change, so no update request was sent
     */
    record Made(ServiceView before, boolean sent, UpdateServiceResponse response) {}

    private ServiceUpdater() {}

    /**
     * Applies a change. Sends nothing if the spec stays the same, because managers treat an identical spec as a request
     * to resume a paused rollout.
     *
     * @param ifRevision the required number of the current revision; 0 for any
     */
    static Made make(Invocation invocation, String service, Change change, long ifRevision) {
        return make(invocation, service, change, ifRevision, Pause.KEPT);
    }

    /** Changes the number of tasks, which never resumes a rollout. */
    static Made scale(Invocation invocation, String service, Change change) {
        return make(invocation, service, change, 0, Pause.UNTOUCHED);
    }

    /** Sends the spec unchanged, which resumes a paused rollout. */
    static Made resume(Invocation invocation, String service, long ifRevision) {
        return make(invocation, service, current -> current, ifRevision, Pause.ENDED);
    }

    /** The effect of an update on a paused rollout. */
    private enum Pause {
        /** The change cannot resume the rollout, whichever version the managers run. */
        UNTOUCHED,
        /** The request sets the flag that keeps the rollout paused. */
        KEPT,
        ENDED
    }

    private static Made make(Invocation invocation, String service, Change change, long ifRevision, Pause pause) {
        TimeSource time = invocation.environment().time();
        Deadline end = Deadline.in(TIMEOUT, time::nanoTime);
        for (int tries = 0;; tries++) {
            Planned planned = read(invocation, service, change, ifRevision);
            if (pause != Pause.ENDED && planned.changesNothing()) {
                return new Made(planned.before(), false, UpdateServiceResponse.newBuilder()
                        .setId(planned.before().getId()).setEffect(UpdateServiceResponse.Effect.UNCHANGED)
                        .setRevision(planned.before().getRevision()).setIndex(planned.index()).build());
            }
            boolean keep = pause == Pause.KEPT && Convergence.isPaused(planned.before()) && !planned.mendsPause();
            try {
                return new Made(planned.before(), true, invocation.client()
                        .call(planned.request().toBuilder().setKeepPaused(keep).build(),
                                UpdateServiceResponse.getDefaultInstance(),
                                ControlClient.lookingUp(planned.request().getImageChoice())));
            } catch (ControlException e) {
                if (e.code() != Code.ABORTED || end.isOver()) {
                    throw e;
                }
            }
            time.pause(pauseAfter(tries));
        }
    }

    /** Returns an exponential backoff with jitter, so that scripts that start concurrently do not keep colliding. */
    private static Duration pauseAfter(int tries) {
        int longest = SHORTEST_PAUSE_MILLIS << Math.min(tries, MOST_DOUBLINGS);
        return Duration.ofMillis(ThreadLocalRandom.current().nextInt(1, longest + 1));
    }

    /** Reads the service and prepares the update for its current spec. */
    static Planned read(Invocation invocation, String service, Change change, long ifRevision) {
        GetServiceResponse read =
                invocation.client().call(GetServiceRequest.newBuilder().setService(service).build(),
                        GetServiceResponse.getDefaultInstance());
        long revision = read.getService().getRevision();
        if (ifRevision != 0 && revision != ifRevision) {
            throw new CommandException(ExitCode.FAILURE, "service " + service + " is at revision " + revision + ", not "
                    + ifRevision + ": nothing was changed");
        }
        UpdateServiceRequest.Builder request = UpdateServiceRequest.newBuilder()
                .setRequest(invocation.newRequest(read.getIndex())).setService(read.getService().getId())
                .setSpecVersion(read.getService().getSpecVersion()).setIfRevision(ifRevision)
                .setSpec(change.apply(read.getService().getSpec()));
        change.complete(request);
        return new Planned(read.getService(), read.getIndex(), request.build());
    }
}
