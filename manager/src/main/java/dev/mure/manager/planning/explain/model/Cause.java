package dev.mure.manager.planning.explain.model;

import com.google.protobuf.Duration;
import com.google.protobuf.Timestamp;
import dev.mure.manager.planning.task.Slot;
import dev.mure.v1.Explanation;
import dev.mure.v1.Node;
import dev.mure.v1.Origin;
import dev.mure.v1.Task;
import dev.mure.v1.Urgency;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * The reason why an object is not in its desired state, with everything that is reported about it. The code that
 * detects a problem creates its cause and calls the setters that apply; afterwards the cause does not change.
 *
 * <p>Advice, details and origins are computed on demand, because only one of thousands of similar causes is reported.
 */
public final class Cause {

    /** Limits the details so that one explanation fits on a screen. */
    private static final int MAX_DETAILS = 6;
    private static final int MAX_ORIGINS = 6;

    private final ProblemKind problem;
    private final Explanation.Builder explanation = Explanation.newBuilder();
    private final Supplier<Advice> advice;
    private final List<Supplier<List<String>>> details = new ArrayList<>();
    private Supplier<Optional<Advice>> restoreAdvice = Optional::empty;
    private Supplier<Stream<Origin>> origins = Stream::empty;
    private Function<Slot, Urgency> slotUrgency;
    private String error = "";
    private Optional<Task> failedTask = Optional.empty();
    private Predicate<Cause> covered = _ -> false;
    private List<Node> affectedNodes = List.of();

    public Cause(ProblemKind problem, Urgency urgency, String summary, Supplier<Advice> advice) {
        this.problem = problem;
        this.advice = advice;
        this.slotUrgency = _ -> urgency;
        explanation.setCause(problem.code()).setUrgency(urgency).setSummary(summary);
    }

    /** Sets the time at which the problem began. */
    public Cause setSince(Timestamp since) {
        explanation.setSince(since);
        return this;
    }

    public Cause setSince(Optional<Timestamp> since) {
        since.ifPresent(explanation::setSince);
        return this;
    }

    /** Adds a group of lines. Each group is truncated separately. */
    public Cause addDetails(Supplier<List<String>> lines) {
        details.add(lines);
        return this;
    }

    /** Sets a key per detail, for clients that print the details again only when they are new. */
    public Cause setDetailKeys(List<String> keys) {
        explanation.addAllDetailKeys(truncate(keys));
        return this;
    }

    /** Sets what a task or its health check has printed, which notifications omit unless a receiver asks for it. */
    public Cause setLastOutput(List<String> lines) {
        explanation.clearLastOutput().addAllLastOutput(lines);
        return this;
    }

    public Cause setNextTry(Duration remaining) {
        explanation.setNextTry(remaining);
        return this;
    }

    /** Sets the other problems from which this one follows. */
    public Cause setOrigins(Supplier<Stream<Origin>> origins) {
        this.origins = origins;
        return this;
    }

    /** Replaces the default key of {@link ProblemKeys}. */
    public Cause setKey(String key) {
        explanation.setKey(key);
        return this;
    }

    /** Sets advice to restore a backup. If present, it is reported instead of the ordinary advice. */
    public Cause setRestoreAdvice(Supplier<Optional<Advice>> restoreAdvice) {
        this.restoreAdvice = restoreAdvice;
        return this;
    }

    /** Sets a lower urgency for the slots in which nothing is broken yet. */
    public Cause setUrgencyIf(Predicate<Slot> condition, Urgency lower) {
        slotUrgency = slot -> condition.test(slot) ? lower : urgency();
        return this;
    }

    /** Sets a slot's error. Slots of a service are reported together if their problem and error are the same. */
    public Cause setError(String error) {
        this.error = error;
        return this;
    }

    /** Sets the task that failed in a slot, with its error and last output. */
    public Cause setFailedTask(Task task) {
        failedTask = Optional.of(task);
        return setError(task.getStatus().getError()).setLastOutput(task.getStatus().getLastOutputList());
    }

    /** Selects the causes of slots that this cause of their service already reports. */
    public Cause setCovered(Predicate<Cause> covered) {
        this.covered = covered;
        return this;
    }

    /** Sets the nodes whose explanations include this problem of a service's ports or domains. */
    public Cause setAffectedNodes(List<Node> nodes) {
        affectedNodes = nodes;
        return this;
    }

    public ProblemKind problem() {
        return problem;
    }

    public Urgency urgency() {
        return explanation.getUrgency();
    }

    public Urgency urgencyIn(Slot slot) {
        return slotUrgency.apply(slot);
    }

    public String summary() {
        return explanation.getSummary();
    }

    public Advice advice() {
        return advice.get();
    }

    public Optional<Timestamp> since() {
        return explanation.hasSince() ? Optional.of(explanation.getSince()) : Optional.empty();
    }

    public String error() {
        return error;
    }

    public Optional<Task> failedTask() {
        return failedTask;
    }

    /** True if a task failed, and its slot is being retried. */
    public boolean isRetriedFailure() {
        return failedTask.isPresent() && problem != ProblemKind.NOT_RESTARTED;
    }

    public boolean covers(Cause slotCause) {
        return covered.test(slotCause);
    }

    public boolean affects(Node node) {
        return affectedNodes.stream().anyMatch(other -> other.getId().equals(node.getId()));
    }

    /** Returns the explanation without its subject. */
    Explanation.Builder describe() {
        Advice reported = restoreAdvice.get().orElseGet(advice);
        Explanation.Builder result = explanation.clone().setStep(reported.text()).setCommand(reported.command());
        reported.action().ifPresent(result::setAction);
        details.forEach(lines -> result.addAllDetails(truncate(lines.get())));
        result.addAllDetails(reported.choices());
        return result.addAllFollowsFrom(
                origins.get().distinct().sorted(Comparator.comparing(Origin::getName)).limit(MAX_ORIGINS).toList());
    }

    public static List<String> truncate(List<String> lines) {
        return truncate(lines, line -> line);
    }

    /** Formats only the items that are shown, because there may be hundreds. */
    public static <T> List<String> truncate(List<T> items, Function<T, String> description) {
        int shown = items.size() <= MAX_DETAILS ? items.size() : MAX_DETAILS - 1;
        List<String> lines = new ArrayList<>(items.subList(0, shown).stream().map(description).toList());
        if (shown < items.size()) {
            lines.add("and " + (items.size() - shown) + " more");
        }
        return lines;
    }
}
