package dev.mure.manager.planning.explain.services;

import dev.mure.manager.planning.explain.model.Advice;
import dev.mure.manager.planning.explain.model.Cause;
import dev.mure.manager.planning.explain.model.ProblemKeys;
import dev.mure.manager.planning.explain.model.ProblemKind;
import dev.mure.manager.planning.explain.model.SlotName;
import dev.mure.manager.planning.explain.releases.OutdatedFiles;
import dev.mure.manager.planning.explain.releases.RepairAdvice;
import dev.mure.manager.planning.rollback.RollbackTargets;
import dev.mure.manager.planning.task.RecurringFailures;
import dev.mure.manager.state.events.TaskFailures;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.StateTime;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.FailureHistory;
import dev.mure.v1.FailureWindow;
import dev.mure.v1.Revision;
import dev.mure.v1.RevisionFailures;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import dev.mure.v1.Urgency;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/** Reports a service whose tasks fail again and again, although each runs for a while. */
public record RecurringFailureCauses(ClusterState state, long nowMillis) {

    /** A revision that first fails later than this after its release was not the change that caused it. */
    private static final long RELEASE_MILLIS = Duration.ofDays(1).toMillis();

    public Optional<Cause> of(Service service) {
        FailureHistory history = TaskFailures.of(state, service.getId());
        for (RecurringFailures kind : RecurringFailures.values()) {
            FailureWindow window = kind.windowOf(history, service);
            if (kind.isRecurring(state, service, window, nowMillis) && isMeantToRun(service)) {
                return Optional.of(cause(service, history, kind, window));
            }
        }
        return Optional.empty();
    }

    private boolean isMeantToRun(Service service) {
        return state.tasksOfService(service.getId()).stream().anyMatch(TaskStates::isDesired);
    }

    private Cause cause(Service service, FailureHistory history, RecurringFailures kind, FailureWindow window) {
        // The record has no output, but the task history may.
        Task last = state.task(window.getNewest().getTask().getId()).orElse(window.getNewest().getTask());
        long count = kind.count(window, nowMillis);
        String times = count == 1 ? "once" : count + " times";
        boolean outOfMemory = kind == RecurringFailures.OUT_OF_MEMORY;
        String summary = outOfMemory
                ? "ran out of memory " + times + " in the last day; " + FailureCauses.memoryDetail(state, last)
                : "failed " + times + " in the last hour: " + last.getStatus().getError();
        return new Cause(ProblemKind.RECURRING_FAILURES, Urgency.URGENCY_BROKEN, summary,
                () -> advice(service, history, last, outOfMemory))
                .addDetails(() -> List.of(
                        "last: " + SlotName.of(state, last) + " on " + Advice.nodeName(state, last) + " at "
                                + Instant.ofEpochSecond(last.getStatus().getAt().getSeconds()),
                        "reported from " + kind.threshold(state, service) + (outOfMemory ? " a day" : " an hour")
                                + ", until an update or a quiet " + (outOfMemory ? "day" : "hour")))
                .setLastOutput(last.getStatus().getLastOutputList())
                .setSince(StateTime.wallTime(state, kind.oldestMillis(window, nowMillis)))
                .setKey(ProblemKeys.tasks(service.getId()));
    }

    private Advice advice(Service service, FailureHistory history, Task last, boolean outOfMemory) {
        Revision current = state.currentRevision(service).orElseThrow();
        Advice fix = outOfMemory
                ? FailureAdvice.memoryAdvice(current.getTask(), service.getName())
                : new Advice("read its log, and fix the cause", "mure service logs " + last.getId());
        Optional<Advice> content =
                new RepairAdvice(state, service).updateContent(fix.command()).filter(_ -> !outOfMemory);
        if (content.isPresent() && OutdatedFiles.find(state, service).isPresent()) {
            return content.get();
        }
        long firstMillis = RecurringFailures.totalsOf(history, current.getNumber())
                .map(RevisionFailures::getFirstClockMillis).orElse(nowMillis);
        if (firstMillis - StateTime.clockMillis(state, current.getMeta().getCreatedAt()) > RELEASE_MILLIS) {
            return fix;
        }
        return new RollbackTargets(state, service)
                .lastGoodRelease(revision -> revision.getNumber() < current.getNumber()
                        && RecurringFailures.totalsOf(history, revision.getNumber())
                                .filter(RevisionFailures::getRecurred)
                                .isEmpty())
                .map(target -> Advice.rollBackTo(service, target, ", from before the failures began"
                        + (outOfMemory ? ", or " + fix.text() + ": '" + fix.command() + "'" : "")))
                .orElse(content.orElse(fix));
    }
}
