package dev.mure.manager.planning.explain;

import dev.mure.manager.planning.NodeUnavailability;
import dev.mure.manager.planning.scheduler.RejectedNode;
import dev.mure.manager.planning.storage.RemovalFence;
import dev.mure.v1.MachineRange;
import dev.mure.v1.Node;
import dev.mure.v1.Rollout;
import dev.mure.v1.Service;
import dev.mure.v1.StackRollout;
import dev.mure.v1.Task;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/** Why something is not as wanted, with all that is to be said of it. */
sealed interface Cause {

    ProblemKind trouble();

    /**
     * Nothing can be decided.
     *
     * @param words as a refused request gets them
     */
    record Leaderless(ProblemKind trouble, String words) implements Cause {}

    /**
     * The cluster's root certificate is not good at this time.
     *
     * @param dates from when to when it is
     */
    record RootOutOfTime(String dates) implements Cause {
        @Override
        public ProblemKind trouble() {
            return ProblemKind.ROOT_OUT_OF_TIME;
        }
    }

    /** A manager does not answer, and the others go on without it. */
    record SilentManager(Node node, Instant since) implements Cause {
        @Override
        public ProblemKind trouble() {
            return ProblemKind.MANAGER_SILENT;
        }
    }

    /** A node takes no tasks. */
    record ClosedNode(Node node, NodeUnavailability why) implements Cause {
        @Override
        public ProblemKind trouble() {
            return switch (why.kind()) {
                case DOWN -> ProblemKind.NODE_DOWN;
                case ENGINE -> ProblemKind.ENGINE_TROUBLE;
                case DRAINED, PAUSED -> ProblemKind.NODES_NOT_IN_USE;
            };
        }
    }

    /** Tasks are still on a node that is drained. */
    record Draining(Node node, List<Staying> tasks) implements Cause {
        @Override
        public ProblemKind trouble() {
            return ProblemKind.NODE_DRAINING;
        }
    }

    /**
     * A task that has not left yet.
     *
     * @param behind what keeps it, where that is more than that it takes its time
     */
    record Staying(Task task, String why, Optional<Cause> behind) {}

    /**
     * A route of a machine takes what is meant for networks on other nodes.
     *
     * @param networks names; empty if it concerns only the addresses by which nodes reach each other
     */
    record Detour(Node node, MachineRange way, List<String> networks) implements Cause {
        @Override
        public ProblemKind trouble() {
            return ProblemKind.NETWORK_CUT_OFF;
        }
    }

    /**
     * The engine of a node closes a network to other nodes until it is made anew.
     *
     * @param tasks that are in it there
     */
    record OutdatedNetwork(Node node, String network, List<Task> tasks) implements Cause {
        @Override
        public ProblemKind trouble() {
            return ProblemKind.NETWORK_OUTDATED;
        }
    }

    /** A service fails on a node again and again. */
    record AvoidedNode(Node node, Service service, Task failed) implements Cause {
        @Override
        public ProblemKind trouble() {
            return ProblemKind.NODE_AVOIDED;
        }
    }

    /** A task waits for a node. */
    record Unplaced(ProblemKind trouble, Task task, List<RejectedNode> refusing) implements Cause {}

    /**
     * A task waits for the node that has its data.
     *
     * @param holder empty if it was removed
     */
    record DataAway(Task task, Optional<Node> holder) implements Cause {
        @Override
        public ProblemKind trouble() {
            return ProblemKind.DATA_ELSEWHERE;
        }
    }

    /** A task waits on its node until a task of a removed service has stopped using its data. */
    record DataInUse(Task task, RemovalFence.Blocker blocker) implements Cause {
        @Override
        public ProblemKind trouble() {
            return ProblemKind.DATA_IN_USE;
        }
    }

    /** Nothing can take the place of a task on a node that is down. */
    record NodeAway(Task task) implements Cause {
        @Override
        public ProblemKind trouble() {
            return ProblemKind.NODE_DOWN;
        }
    }

    /**
     * A task ended by itself, and its slot is tried again.
     *
     * @param inARow restarts without a task that ran well in between
     * @param nextMillis state time of the next try; 0 if it is under way
     */
    record Failed(ProblemKind trouble, Task task, int inARow, long nextMillis) implements Cause {}

    /** A slot is not started again. */
    record GivenUp(Task task) implements Cause {
        @Override
        public ProblemKind trouble() {
            return ProblemKind.NOT_RESTARTED;
        }
    }

    /** A task takes long to get to run. */
    record Slow(Task task) implements Cause {
        @Override
        public ProblemKind trouble() {
            return ProblemKind.START_SLOW;
        }
    }

    /** A rollout does not go on by itself, or went back. */
    record Stopped(ProblemKind trouble, Service service, Rollout rollout) implements Cause {}

    /** The latest deployment of a stack is in progress, or has failed. */
    record Deployment(ProblemKind trouble, String stack, StackRollout rollout) implements Cause {}

    /** A published port does not answer on some nodes. */
    record ClosedPort(Service service, ClosedPorts.Closed port) implements Cause {
        @Override
        public ProblemKind trouble() {
            return ProblemKind.PORT_TAKEN_BY_OTHERS;
        }
    }

    /** A global service has no node. */
    record Nowhere(ProblemKind trouble, Service service, String why) implements Cause {}

    /** A removed service still has tasks. */
    record Remains(Service service, List<Task> tasks) implements Cause {
        @Override
        public ProblemKind trouble() {
            return ProblemKind.REMOVAL_HELD_UP;
        }
    }
}
