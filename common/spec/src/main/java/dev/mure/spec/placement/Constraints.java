package dev.mure.spec.placement;

import dev.mure.v1.Node;
import dev.mure.v1.Placement;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The constraints of a placement, each {@code KEY==VALUE} or {@code KEY!=VALUE}, all of which must hold. Keys are
 * {@code node.id}, {@code node.hostname}, {@code node.ip}, {@code node.role}, {@code node.platform.os},
 * {@code node.platform.arch} and {@code node.labels.LABEL}. Keys and values are compared ignoring case, but label names
 * are case-sensitive. A missing label equals no value.
 *
 * <p>{@code node.hostname} is the name that {@code node ls} shows under HOSTNAME: the host's name, unless the node was
 * given its own. The role is {@code manager} for a node that runs a manager, and {@code worker} otherwise.
 */
public final class Constraints {

    /** Empty if any constraint is invalid or unsatisfiable. */
    private final Optional<List<Constraint>> parsed;

    private final List<String> expressions;

    private Constraints(Optional<List<Constraint>> parsed, List<String> expressions) {
        this.parsed = parsed;
        this.expressions = expressions;
    }

    public static Constraints of(Placement placement) {
        List<Constraint> parsed = new ArrayList<>(placement.getConstraintsCount());
        for (String text : placement.getConstraintsList()) {
            switch (Constraint.parse(text)) {
                case Constraint.ParseResult.Valid(Constraint constraint, _) -> parsed.add(constraint);
                case Constraint.ParseResult.Invalid _,Constraint.ParseResult.Unsatisfiable _ -> {
                    return new Constraints(Optional.empty(), placement.getConstraintsList());
                }
            }
        }
        return new Constraints(Optional.of(parsed), placement.getConstraintsList());
    }

    /** True if the node satisfies all constraints. No node satisfies a constraint that cannot be parsed. */
    public boolean isMetBy(Node node) {
        return parsed.isPresent() && parsed.get().stream().allMatch(constraint -> constraint.isMetBy(node));
    }

    /** Returns the first constraint that the node does not satisfy, as the user wrote it. */
    public Optional<String> firstUnmetBy(Node node) {
        return expressions.stream().filter(text -> !areMet(Placement.newBuilder().addConstraints(text).build(), node))
                .findFirst();
    }

    /** True if the node satisfies all constraints. No node satisfies a constraint that cannot be parsed. */
    public static boolean areMet(Placement placement, Node node) {
        return of(placement).isMetBy(node);
    }

    /** Returns a one-line error that quotes the constraint; empty if the constraint is valid. */
    public static Optional<String> findError(String text) {
        return switch (Constraint.parse(text)) {
            case Constraint.ParseResult.Valid _,Constraint.ParseResult.Unsatisfiable _ -> Optional.empty();
            case Constraint.ParseResult.Invalid(String reason) -> Optional.of(reason);
        };
    }

    /** Returns a one-line warning if the constraint is valid, but has the same result for every node. */
    public static Optional<String> findWarning(String text) {
        return switch (Constraint.parse(text)) {
            case Constraint.ParseResult.Valid(_, Optional<String> warning) -> warning;
            case Constraint.ParseResult.Unsatisfiable(String warning) -> Optional.of(warning);
            case Constraint.ParseResult.Invalid _ -> Optional.empty();
        };
    }
}
