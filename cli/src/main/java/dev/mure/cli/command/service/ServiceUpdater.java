package dev.mure.cli.command.service;

import dev.mure.cli.command.Invocation;
import dev.mure.cli.command.plan.PlanFlags;
import dev.mure.cli.connect.ControlApiException;
import dev.mure.cli.connect.ControlClient;
import dev.mure.cli.process.CommandException;
import dev.mure.cli.process.ExitCode;
import dev.mure.cli.process.TimeSource;
import dev.mure.client.outcome.CurrentRollout;
import dev.mure.client.transport.Code;
import dev.mure.node.Deadline;
import dev.mure.node.ExponentialBackoff;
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
public final class ServiceUpdater {
    /** Maximum time to retry while other clients change the same service. */
    private static final Duration RETRY_TIMEOUT = Duration.ofSeconds(30);
    private static final ExponentialBackoff BACKOFF =
            new ExponentialBackoff(Duration.ofMillis(20), Duration.ofMillis(640));

    /** A change to a spec. Applied again to the newer spec after a version conflict. */
    @FunctionalInterface
    public interface Change {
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
    record PreparedUpdate(ServiceView before, long index, UpdateServiceRequest request) {
        boolean changesNothing() {
            return request.getSpec().equals(before.getSpec()) && !request.hasRegistryLogin()
                    && request.getImageChoice() != ImageChoice.IMAGE_CHOICE_LOOK_UP;
        }

        boolean forces() {
            return request.getSpec().getTask().getForceUpdate() != before.getSpec().getTask().getForceUpdate();
        }

        /** Returns the request so that it resumes no rollout, including one that pauses before the request arrives. */
        UpdateServiceRequest keepingPause() {
            boolean mayResume = CurrentRollout.isPaused(before)
                    || (CurrentRollout.isInProgress(before) && request.getSpec().equals(before.getSpec()));
            return request.toBuilder().setKeepPaused(mayResume && !fixesPauseCause()).build();
        }

        /**
         * True if the request supplies a registry login while the rollout is paused because nodes could not pull the
         * image.
         */
        boolean fixesPauseCause() {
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
    public record UpdateResult(ServiceView before, boolean sent, UpdateServiceResponse response) {}

    private ServiceUpdater() {}

    /**
     * Applies a change. Sends nothing if the spec stays the same, because managers treat an identical spec as a request
     * to resume a paused rollout.
     *
     * @param ifRevision the required number of the current revision; 0 for any
     */
    public static UpdateResult update(Invocation invocation, String service, Change change, long ifRevision) {
        return update(invocation, service, change, ifRevision, PauseHandling.KEEP_PAUSED);
    }

    /** Changes the number of tasks, which never resumes a rollout. */
    static UpdateResult scale(Invocation invocation, String service, Change change) {
        return update(invocation, service, change, 0, PauseHandling.UNAFFECTED);
    }

    /** Sends the spec unchanged, which resumes a paused rollout. */
    static UpdateResult resume(Invocation invocation, String service, long ifRevision) {
        return update(invocation, service, current -> current, ifRevision, PauseHandling.RESUME);
    }

    /** The effect of an update on a paused rollout. */
    private enum PauseHandling {
        /** The change cannot resume the rollout, whichever version the managers run. */
        UNAFFECTED,
        /** The request sets the flag that keeps the rollout paused. */
        KEEP_PAUSED,
        RESUME
    }

    private static UpdateResult update(Invocation invocation, String service, Change change, long ifRevision,
            PauseHandling pauseHandling) {
        TimeSource time = invocation.environment().time();
        Deadline deadline = Deadline.after(RETRY_TIMEOUT, time::nanoTime);
        for (int attempt = 0;; attempt++) {
            PreparedUpdate prepared = prepare(invocation, service, change, ifRevision);
            // Only the leader can tell whether a plan still holds, and a retry would fail again.
            boolean planned = !prepared.request().getPlanToken().isEmpty();
            if (pauseHandling != PauseHandling.RESUME && prepared.changesNothing() && !planned) {
                return new UpdateResult(prepared.before(), false, UpdateServiceResponse.newBuilder()
                        .setId(prepared.before().getId()).setEffect(UpdateServiceResponse.Effect.UNCHANGED)
                        .setRevision(prepared.before().getRevision()).setIndex(prepared.index()).build());
            }
            boolean keepsPause = pauseHandling == PauseHandling.KEEP_PAUSED
                    || (pauseHandling == PauseHandling.UNAFFECTED && prepared.changesNothing());
            try {
                return new UpdateResult(prepared.before(), true, invocation.client()
                        .call(keepsPause ? prepared.keepingPause() : prepared.request(),
                                UpdateServiceResponse.getDefaultInstance(),
                                ControlClient.imageLookupTime(prepared.request().getImageChoice())));
            } catch (ControlApiException e) {
                if (e.code() != Code.ABORTED || planned || deadline.isExpired()) {
                    throw e;
                }
            }
            time.sleep(backoff(attempt));
        }
    }

    /** Returns an exponential backoff with jitter, so that scripts that start concurrently do not keep colliding. */
    private static Duration backoff(int attempt) {
        return Duration.ofMillis(ThreadLocalRandom.current().nextLong(1, BACKOFF.delay(attempt).toMillis() + 1));
    }

    /** Reads the service and prepares the update for its current spec. */
    static PreparedUpdate prepare(Invocation invocation, String service, Change change, long ifRevision) {
        String token = PlanFlags.token(invocation.flags());
        GetServiceResponse response =
                invocation.client().call(GetServiceRequest.newBuilder().setService(service).build(),
                        GetServiceResponse.getDefaultInstance());
        long revision = response.getService().getRevision();
        if (ifRevision != 0 && revision != ifRevision) {
            throw new CommandException(ExitCode.FAILURE, "service " + service + " is at revision " + revision + ", not "
                    + ifRevision + ": nothing was changed");
        }
        UpdateServiceRequest.Builder request = UpdateServiceRequest.newBuilder()
                .setRequest(invocation.newRequestId(response.getIndex())).setService(response.getService().getId())
                .setSpecVersion(response.getService().getSpecVersion()).setIfRevision(ifRevision).setPlanToken(token)
                .setSpec(change.apply(response.getService().getSpec()));
        change.complete(request);
        return new PreparedUpdate(response.getService(), response.getIndex(), request.build());
    }
}
