package dev.mure.spec;

import static dev.mure.spec.SpecValidation.MAX_REPLICAS;
import static dev.mure.spec.SpecValidation.quote;

import com.google.protobuf.Duration;
import com.google.protobuf.util.Durations;
import dev.mure.spec.SpecProblem.Kind;
import dev.mure.spec.SpecProblem.Location;
import dev.mure.spec.SpecProblem.Severity;
import dev.mure.spec.SpecProblem.Syntax;
import dev.mure.v1.Label;
import dev.mure.v1.Share;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;

/** Collects the problems of a spec. Each instance is scoped to one location; derived instances share the same list. */
final class ProblemCollector {

    /** Longer durations are certainly mistakes, and sums of shorter ones cannot overflow a millisecond clock. */
    private static final Duration MAX_DURATION = Durations.fromDays(3650);

    private final List<SpecProblem> problems;
    private final Syntax syntax;
    private final Location location;
    private final String subject;

    private ProblemCollector(List<SpecProblem> problems, Syntax syntax, Location location, String subject) {
        this.problems = problems;
        this.syntax = syntax;
        this.location = location;
        this.subject = subject;
    }

    /** Runs checks and returns their problems in the order found. */
    static List<SpecProblem> collect(Syntax syntax, Consumer<ProblemCollector> checks) {
        List<SpecProblem> problems = new ArrayList<>();
        checks.accept(new ProblemCollector(problems, syntax, new Location(Kind.STACK, "", "", ""), ""));
        return List.copyOf(problems);
    }

    /** Runs checks and throws their first error. */
    static void enforce(Consumer<ProblemCollector> checks) throws InvalidSpecException {
        for (SpecProblem problem : collect(Syntax.FLAGS, checks)) {
            if (problem.isError()) {
                throw new InvalidSpecException(problem.subject(), problem.text());
            }
        }
    }

    /** Returns a collector scoped to a whole object. */
    ProblemCollector object(Kind kind, String name) {
        return new ProblemCollector(problems, syntax, new Location(kind, name, "", ""), "");
    }

    /** Returns a collector scoped to a nested field, which the CLI calls {@code flag}. */
    ProblemCollector field(String field, String flag) {
        String path = location.field().isEmpty() ? field : location.field() + '.' + field;
        return new ProblemCollector(problems, syntax,
                new Location(location.kind(), location.name(), path, location.entry()),
                flag);
    }

    /** Returns a collector scoped to a nested field that has no flag of its own. */
    ProblemCollector field(String field) {
        return field(field, "");
    }

    /** Returns a collector scoped to an element of this list. */
    ProblemCollector entry(Object entry) {
        return new ProblemCollector(problems, syntax,
                new Location(location.kind(), location.name(), location.field(), entry.toString()), subject);
    }

    /** Returns a collector for the same location with a different subject in its messages. */
    ProblemCollector withSubject(String newSubject) {
        return new ProblemCollector(problems, syntax, location, newSubject);
    }

    /** Returns the spelling of a setting for the current syntax: CLI flags or compose file. */
    String spelling(String inFlags, String inCompose) {
        return syntax == Syntax.FLAGS ? inFlags : inCompose;
    }

    /** Records an error unless the condition holds, and returns the condition. */
    boolean require(boolean condition, String text) {
        if (!condition) {
            fail(text);
        }
        return condition;
    }

    void fail(String text) {
        problems.add(new SpecProblem(Severity.ERROR, location, subject, text));
    }

    void warnIf(boolean condition, String text) {
        if (condition) {
            problems.add(new SpecProblem(Severity.WARNING, location, subject, text));
        }
    }

    boolean requireAtMost(int count, int limit) {
        return require(count <= limit, count + " are too many: at most " + limit);
    }

    boolean checkDuration(Duration duration) {
        return require(Durations.isValid(duration), "not a valid duration")
                && require(!Durations.isNegative(duration), Durations.toString(duration) + " cannot be negative")
                && require(Durations.compare(duration, MAX_DURATION) <= 0,
                        Durations.toString(duration) + " is too long: at most 3650 days");
    }

    void checkLabels(List<Label> labels) {
        checkEntries(labels);
        entry("").warnIf(hasEmptyKey(labels), "a label has an empty key, so nothing can refer to it");
    }

    /** Validates the options of a driver or the kernel, which reject an empty key. */
    void checkOptions(List<Label> options) {
        checkEntries(options);
        entry("").require(!hasEmptyKey(options), "an option needs a key");
    }

    private static boolean hasEmptyKey(List<Label> labels) {
        return labels.stream().anyMatch(label -> label.getKey().isEmpty());
    }

    private void checkEntries(List<Label> labels) {
        requireAtMost(labels.size(), SpecLimits.LABELS);
        Set<String> keys = new HashSet<>();
        for (Label label : labels) {
            String key = label.getKey();
            ProblemCollector entryProblems = entry(key);
            entryProblems.require(key.length() <= SpecLimits.LABEL_KEY,
                    quote(key) + " is too long: a key has at most " + SpecLimits.LABEL_KEY + " characters");
            entryProblems.require(label.getValue().length() <= SpecLimits.LABEL_VALUE, "the value of " + quote(key)
                    + " is too long: at most " + SpecLimits.LABEL_VALUE + " characters");
            entryProblems.require(keys.add(key), quote(key) + " is given twice");
            entryProblems.checkNoNul(List.of(key, label.getValue()));
        }
    }

    /**
     * Validates a number of slots, which must be set.
     *
     * @param min the smallest allowed count; a percentage must always be at least 1
     */
    boolean checkShare(Share share, int min) {
        int count = share.getCount();
        return switch (share.getKindCase()) {
            case COUNT -> require(Integer.compareUnsigned(count, MAX_REPLICAS) <= 0, Integer.toUnsignedString(count)
                    + " is too many: at most " + MAX_REPLICAS + (min == 0 ? ", 0 for all at once" : ""))
                    && require(count >= min, count + " is too few: at least " + min);
            case PERCENT -> require(share.getPercent() >= 1 && share.getPercent() <= 100,
                    Integer.toUnsignedString(share.getPercent())
                            + "% is out of range: use 1% to 100%, or a number of slots");
            case KIND_NOT_SET -> require(false, "give a number of slots or a percentage");
        };
    }

    /** Rejects strings that contain NUL, because the kernel would silently truncate them there. */
    boolean checkNoNul(List<String> strings) {
        List<String> truncated = strings.stream().filter(text -> text.indexOf('\0') >= 0).toList();
        truncated.forEach(text -> fail(quote(text) + " holds a NUL character"));
        return truncated.isEmpty();
    }
}
