package dev.mure.it.history;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Checks whether the operations on one register can be ordered so that each takes effect atomically between its
 * invocation and its response. Searches the possible orders, visiting each pair of (linearized operations, value) at
 * most once. Based on Wing and Gong, <cite>Testing and Verifying Concurrent Objects</cite> (1993), and Lowe,
 * <cite>Testing for Linearizability</cite> (2017).
 */
public final class Linearizability {

    /** A search state: the operations linearized so far, and the resulting register value. */
    private record SearchState(BitSet linearized, long value) {}

    private final List<RegisterOperation> operations;
    private final Set<SearchState> visited = new HashSet<>();
    private SearchState furthest;

    private Linearizability(List<RegisterOperation> operations, long initial) {
        this.operations = operations.stream().sorted(Comparator.comparingLong(RegisterOperation::invoked)).toList();
        this.furthest = new SearchState(new BitSet(), initial);
    }

    /**
     * Searches for a linearization.
     *
     * @param initial the register's value before the first operation
     * @return a description of the operations that cannot be linearized; empty if the history is linearizable
     */
    public static Optional<String> violation(List<RegisterOperation> operations, long initial) {
        return new Linearizability(operations, initial).search();
    }

    private Optional<String> search() {
        Deque<SearchState> stack = new ArrayDeque<>();
        stack.push(furthest);
        visited.add(furthest);
        while (!stack.isEmpty()) {
            SearchState state = stack.pop();
            if (state.linearized.cardinality() > furthest.linearized.cardinality()) {
                furthest = state;
            }
            List<Integer> next = candidates(state.linearized);
            if (next.stream().noneMatch(index -> operations.get(index).confirmed())) {
                return Optional.empty();
            }
            for (int index : next.reversed()) {
                long value = operations.get(index).call().applyTo(state.value);
                if (value != RegisterOperation.IMPOSSIBLE) {
                    BitSet linearized = (BitSet) state.linearized.clone();
                    linearized.set(index);
                    SearchState successor = new SearchState(linearized, value);
                    if (visited.add(successor)) {
                        stack.push(successor);
                    }
                }
            }
        }
        return Optional.of(explanation());
    }

    /**
     * Returns the operations that may be linearized next: the remaining ones that were invoked before any remaining one
     * returned.
     */
    private List<Integer> candidates(BitSet linearized) {
        List<Integer> candidates = new ArrayList<>();
        long earliestReturn = Long.MAX_VALUE;
        for (int index = linearized.nextClearBit(0); index < operations.size(); index =
                linearized.nextClearBit(index + 1)) {
            RegisterOperation operation = operations.get(index);
            if (operation.invoked() > earliestReturn) {
                break;
            }
            candidates.add(index);
            earliestReturn = Math.min(earliestReturn, operation.returned());
        }
        return candidates;
    }

    private String explanation() {
        return furthest.linearized.cardinality() + " of " + operations.size()
                + " operations can be put in order; then the register holds "
                + furthest.value + ", and the next can only be one of: "
                + candidates(furthest.linearized).stream().map(index -> operations.get(index).toString())
                        .collect(Collectors.joining("; "));
    }
}
