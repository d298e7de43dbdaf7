package dev.mure.compose.yaml;

import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;

/** Collects the errors of independent steps, so that one run reports all of them. */
public final class ErrorCollector {
    /** Beyond this number, errors most likely share a cause and are not worth listing. */
    private static final int MAX_ERRORS = 100;

    /**
     * A set, because a fatal error carries all earlier errors, and each enclosing step adds them again as it
     * propagates.
     */
    private final Set<ComposeException.Entry> entries = new LinkedHashSet<>();

    public ErrorCollector copy() {
        ErrorCollector copy = new ErrorCollector();
        copy.entries.addAll(entries);
        return copy;
    }

    /** Returns the step's result, or empty if it failed. */
    public <T> Optional<T> attempt(Supplier<T> step) {
        try {
            return Optional.of(step.get());
        } catch (ComposeException e) {
            add(e);
            return Optional.empty();
        }
    }

    public void run(Runnable step) {
        try {
            step.run();
        } catch (ComposeException e) {
            add(e);
        }
    }

    /** Records the error. Throws all errors collected so far if it is fatal or if there are too many. */
    public void add(ComposeException error) {
        entries.addAll(error.entries());
        if (error.isFatal() || entries.size() >= MAX_ERRORS) {
            throw new ComposeException(entries, true);
        }
    }

    public boolean isEmpty() {
        return entries.isEmpty();
    }

    /** Returns a fatal exception with all errors collected so far, followed by the one that aborted reading. */
    public ComposeException toFatal(ComposeException last) {
        List<ComposeException.Entry> all = new ArrayList<>(entries);
        all.addAll(last.entries());
        return new ComposeException(all, true);
    }

    public void throwIfAny() {
        if (!entries.isEmpty()) {
            throw new ComposeException(entries, false);
        }
    }
}
