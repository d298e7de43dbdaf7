package dev.mure.spec;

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

    /** Empty if any constraint cannot be parsed. */
    private final Optional<List<Constraint>> all;

    private final List<String> texts;

    private Constraints(Optional<List<Constraint>> all, List<String> texts) {
        this.all = all;
        this.texts = texts;
    }

    public static Constraints of(Placement placement) {
        List<Constraint> all = new ArrayList<>(placement.getConstraintsCount());
        for (String text : placement.getConstraintsList()) {
            switch (Constraint.parse(text)) {
                case Constraint.Parsed.Valid(Constraint constraint) -> all.add(constraint);
                case Constraint.Parsed.Faulty _ -> {
                    return new Constraints(Optional.empty(), placement.getConstraintsList());
                }
            }
        }
        return new Constraints(Optional.of(all), placement.getConstraintsList());
    }

    /** True if the node satisfies all constraints. No node satisfies a constraint that cannot be parsed. */
    public boolean metBy(Node node) {
        return all.isPresent() && all.get().stream().allMatch(constraint -> constraint.met(node));
    }

    /** Returns the first constraint that the node does not satisfy, as the user wrote it. */
    public Optional<String> unmetBy(Node node) {
        return texts.stream().filter(text -> !met(Placement.newBuilder().addConstraints(text).build(), node))
                .findFirst();
    }

    /** True if the node satisfies all constraints. No node satisfies a constraint that cannot be parsed. */
    public static boolean met(Placement placement, Node node) {
        return of(placement).metBy(node);
    }

    /** Returns a one-line error that quotes the constraint; empty if the constraint is valid. */
    public static Optional<String> fault(String text) {
        return switch (Constraint.parse(text)) {
            case Constraint.Parsed.Valid _ -> Optional.empty();
            case Constraint.Parsed.Faulty(String why) -> Optional.of(why);
        };
    }
}
