package dev.mure.manager.planning.explain.model;

import dev.mure.docker.StackLabel;
import dev.mure.manager.planning.rollback.RollbackTargets;
import dev.mure.manager.planning.service.RolloutStates;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Action;
import dev.mure.v1.Node;
import dev.mure.v1.Revision;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import java.util.List;
import java.util.Optional;

/**
 * The recommended action for a problem: the fastest way to restore the desired state without losing anything.
 *
 * @param command the shell command that performs it; empty if there is none
 * @param action the machine-readable form, if a single request performs it
 * @param choices the alternatives, one line each, if only the user can decide among them
 */
public record Advice(String text, String command, Optional<Action> action, List<String> choices) {

    public Advice(String text, String command, Optional<Action> action) {
        this(text, command, action, List.of());
    }

    public Advice(String text, String command) {
        this(text, command, Optional.empty());
    }

    public Advice withAction(Action.Kind kind, Service service) {
        return withAction(kind, service.getId(), service.getName());
    }

    public Advice withAction(Action.Kind kind, Node node) {
        return withAction(kind, node.getId(), node.getName());
    }

    public Advice withAction(Action.Kind kind, String target, String name) {
        return new Advice(text, command,
                Optional.of(Action.newBuilder().setKind(kind).setTarget(target).setTargetName(name).build()));
    }

    /** Recommends a rollback. The command names the target unless it is the default one. */
    public static Advice rollBack(ClusterState state, Service service, Revision target, String suffix) {
        RollbackTargets targets = new RollbackTargets(state, service);
        return rollBack(service, target, suffix,
                targets.undoTarget().isEmpty() && targets.target().equals(Optional.of(target))
                        && targets.lastGoodRelease().equals(Optional.of(target)));
    }

    /** Recommends a rollback to a revision that may not be the default target. */
    public static Advice rollBackTo(Service service, Revision target, String suffix) {
        return rollBack(service, target, suffix, false);
    }

    private static Advice rollBack(Service service, Revision target, String suffix, boolean isDefault) {
        return new Advice("roll back to revision " + target.getNumber() + suffix,
                "mure service rollback " + (isDefault ? "" : "--to " + target.getNumber() + ' ') + service.getName(),
                Optional.of(Action.newBuilder().setKind(Action.Kind.ROLL_BACK).setTarget(service.getId())
                        .setTargetName(service.getName()).setRevision(isDefault ? 0 : target.getNumber()).build()));
    }

    public static Advice updateImage(String text, Service service) {
        return new Advice(text, "mure service update --image IMAGE " + service.getName())
                .withAction(Action.Kind.UPDATE_IMAGE, service);
    }

    public static Advice restart(String text, Service service) {
        return new Advice(text, "mure service update --force " + service.getName())
                .withAction(Action.Kind.RESTART, service);
    }

    /** @param kept the resource for which a new task waits, such as {@code the port} */
    public static Advice useAutoOrder(ClusterState state, Service service, String kept) {
        boolean rollback = state.rollout(service.getId()).filter(RolloutStates::isRollback).isPresent();
        return new Advice("use the order auto or stop-first: with start-first, the old task keeps " + kept,
                "mure service update " + (rollback ? "--rollback-order" : "--update-order") + " auto "
                        + service.getName());
    }

    public static Advice upgradeAgent(String node) {
        return new Advice("install this version of Mure on " + node + " and restart its agent",
                "systemctl restart mure-agent");
    }

    /** Names the key of a setting for a service of a stack, whose next deployment undoes what a command changes. */
    public static String inComposeFile(Service service, String key) {
        return StackLabel.stackOf(service.getLabelsList()).isPresent() ? " (in the compose file: " + key + ")" : "";
    }

    public static String nodeName(ClusterState state, Task task) {
        return state.node(task.getNodeId()).map(Node::getName).orElse("its node");
    }
}
