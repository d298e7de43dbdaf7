package dev.mure.node;

/** The outcomes of stop hooks that agents report and managers act on. */
public final class HookOutcomes {

    /** The outcome of a hook whose end no agent has seen. */
    public static final String UNKNOWN = "result unknown";

    private HookOutcomes() {}
}
