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

/** Reads a service, changes its spec and writes it back; begins again when somebody else was quicker. */
final class ServiceUpdater {
    /** How long a change waits for its turn while others change the same service. */
    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    private static final int SHORTEST_PAUSE_MILLIS = 20;
    private static final int MOST_DOUBLINGS = 5;

    /** What is changed. Called again with a newer spec when somebody else was quicker. */
    @FunctionalInterface
    interface Change {
        ServiceSpec apply(ServiceSpec current);

        /** Adds what does not belong to the spec. */
        default void complete(UpdateServiceRequest.Builder request) {}
    }

    /**
     * A change of a service as it was read.
     *
     * @param index state index at which it was read
     * @param request that would make the change
     */
    record Planned(ServiceView before, long index, UpdateServiceRequest request) {
        boolean changesNothing() {
            return request.getSpec().equals(before.getSpec()) && !request.hasRegistryLogin()
                    && request.getImageChoice() != ImageChoice.IMAGE_CHOICE_LOOK_UP;
        }

        /** Brings a login, where the rollout is paused because nodes did not get the image. */
        boolean mendsPause() {
            Rollout rollout = before.getRollout();
            return request.hasRegistryLogin() && rollout.getPauseCause() == PauseCause.PAUSE_CAUSE_FAILURE
                    && rollout.getFailure().getKind() == FailureKind.FAILURE_KIND_IMAGE;
        }
    }

    /**
     * A change that was made.
     *
     * @param before the service as it was
     * @param sent false if there was nothing to change, so that no manager was asked
     */
    record Made(ServiceView before, boolean sent, UpdateServiceResponse response) {}

    private ServiceUpdater() {}

    /**
     * Makes a change. If it leaves the spec as it is nothing is sent, because managers take an equal spec for the wish to resume a paused
     * rollout.
     *
     * @param ifRevision number that the current revision must have; 0 = any
     */
    static Made make(Invocation invocation, String service, Change change, long ifRevision) {
        return make(invocation, service, change, ifRevision, Pause.KEPT);
    }

    /** Changes how many tasks there are, which never resumes a rollout. */
    static Made scale(Invocation invocation, String service, Change change) {
        return make(invocation, service, change, 0, Pause.UNTOUCHED);
    }

    /** Sends the spec as it is, which resumes a paused rollout. */
    static Made resume(Invocation invocation, String service, long ifRevision) {
        return make(invocation, service, current -> current, ifRevision, Pause.ENDED);
    }

    /** What becomes of a paused rollout. */
    private enum Pause {
        /** The change is none that could end it, whatever the managers know. */
        UNTOUCHED,
        /** Managers are asked to keep it. */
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

    /** By chance, so that scripts which all begin at once don't meet again and again. */
    private static Duration pauseAfter(int tries) {
        int longest = SHORTEST_PAUSE_MILLIS << Math.min(tries, MOST_DOUBLINGS);
        return Duration.ofMillis(ThreadLocalRandom.current().nextInt(1, longest + 1));
    }

    /** The change of the service as it is at the moment. */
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
