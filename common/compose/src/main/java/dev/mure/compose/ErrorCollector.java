package dev.mure.compose;

import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;

/** Collects the errors of independent steps, so that one run reports all of them. */
final class ErrorCollector {
    /** More errors than these have a common cause, and nobody reads them. */
    private static final int MAX = 100;

    /** A set: a fatal error carries all earlier ones, and nested steps add it again on its way out. */
    private final Set<ComposeException.Entry> entries = new LinkedHashSet<>();

    ErrorCollector copy() {
        ErrorCollector copy = new ErrorCollector();
        copy.entries.addAll(entries);
        return copy;
    }

    /** Returns the step's result, or nothing if it failed. */
    <T> Optional<T> attempt(Supplier<T> step) {
        try {
            return Optional.of(step.get());
        } catch (ComposeException e) {
            add(e);
            return Optional.empty();
        }
    }

    void run(Runnable step) {
        try {
            step.run();
        } catch (ComposeException e) {
            add(e);
        }
    }

    /** Throws all errors so far if this one is fatal, or if there are too many. */
    void add(ComposeException error) {
        entries.addAll(error.entries());
        if (error.isFatal() || entries.size() >= MAX) {
            throw new ComposeException(entries, true);
        }
    }

    boolean isEmpty() {
        return entries.isEmpty();
    }

    /** Returns all errors so far, together with one after which reading cannot go on. */
    ComposeException endingWith(ComposeException last) {
        List<ComposeException.Entry> all = new ArrayList<>(entries);
        all.addAll(last.entries());
        return new ComposeException(all, true);
    }

    void throwIfAny() {
        if (!entries.isEmpty()) {
            throw new ComposeException(entries, false);
        }
    }
}
