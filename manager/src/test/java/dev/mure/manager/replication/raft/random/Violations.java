package dev.mure.manager.replication.raft.random;

import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.function.IntSupplier;

/** Collects the first violation of each rule in one round. Thread-safe. */
final class Violations {

    /** @param election the number of elections that the whole run had seen */
    record Violation(Rule rule, int election, String detail) {
        @Override
        public String toString() {
            return rule + " at election " + election + ": " + detail;
        }
    }

    private final RoundTrace trace;
    private final IntSupplier elections;
    private final Map<Rule, Violation> firstByRule = new EnumMap<>(Rule.class);
    private boolean roundEnded;

    Violations(RoundTrace trace, IntSupplier elections) {
        this.trace = trace;
        this.elections = elections;
    }

    synchronized void report(Rule rule, String detail) {
        if (roundEnded || firstByRule.containsKey(rule)) {
            return;
        }
        Violation violation = new Violation(rule, elections.getAsInt(), detail);
        firstByRule.put(rule, violation);
        trace.add("VIOLATION " + violation);
        roundEnded = rule.endsRound();
    }

    synchronized boolean haveEndedRound() {
        return roundEnded;
    }

    synchronized List<Violation> all() {
        return List.copyOf(firstByRule.values());
    }
}
