package dev.mure.manager.planning.explain;

import dev.mure.manager.planning.NodeUnavailability;
import dev.mure.manager.planning.scheduler.RejectedNode;
import dev.mure.manager.planning.storage.RemovalFence;
import dev.mure.manager.state.history.LostHistory;
import dev.mure.v1.BackupProblem;
import dev.mure.v1.ClientCertificate;
import dev.mure.v1.DeliveryFailure;
import dev.mure.v1.Domain;
import dev.mure.v1.DomainView;
import dev.mure.v1.MachineRange;
import dev.mure.v1.Node;
import dev.mure.v1.Receiver;
import dev.mure.v1.RefusedAgent;
import dev.mure.v1.Revision;
import dev.mure.v1.Rollout;
import dev.mure.v1.Service;
import dev.mure.v1.StackRollout;
import dev.mure.v1.Task;
import dev.mure.v1.VolumeMove;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/** The reason why an object is not in its desired state, with all data needed to describe the problem. */
sealed interface Cause {

    ProblemKind problem();

    /**
     * The cluster has no leader, so no decisions can be made.
     *
     * @param message the message that a rejected request would receive
     */
    record Leaderless(ProblemKind problem, String message) implements Cause {}

    /**
     * The cluster's root certificate is expired or not yet valid.
     *
     * @param validity the certificate's validity period
     */
    record RootNotValid(String validity) implements Cause {
        @Override
        public ProblemKind problem() {
            return ProblemKind.ROOT_OUT_OF_TIME;
        }
    }

    /** Deploy certificates expire soon or have expired; the earliest is first. */
    record DeployCertificatesExpiring(List<ClientCertificate> certificates, Instant now) implements Cause {
        @Override
        public ProblemKind problem() {
            return ProblemKind.DEPLOY_CERTIFICATE_EXPIRING;
        }
    }

    /** Nodes have applied entries that the cluster lacks. */
    record HistoryLost(LostHistory lost) implements Cause {
        @Override
        public ProblemKind problem() {
            return ProblemKind.HISTORY_LOST;
        }
    }

    /** A manager does not respond, and the others continue without it. */
    record UnreachableManager(Node node, Instant since) implements Cause {
        @Override
        public ProblemKind problem() {
            return ProblemKind.MANAGER_SILENT;
        }
    }

    /** A manager runs, but its log stays behind the leader's. */
    record StalledManager(Node node, Instant since) implements Cause {
        @Override
        public ProblemKind problem() {
            return ProblemKind.MANAGER_STALLED;
        }
    }

    /** Agents on copies of a node's data directory keep requesting the node. */
    record ClonedNode(Node node, List<RefusedAgent> refused) implements Cause {
        @Override
        public ProblemKind problem() {
            return ProblemKind.NODE_CLONED;
        }
    }

    /** A node accepts no new tasks. */
    record UnavailableNode(Node node, NodeUnavailability reason) implements Cause {
        @Override
        public ProblemKind problem() {
            return switch (reason.kind()) {
                case DOWN -> ProblemKind.NODE_DOWN;
                case HELD -> ProblemKind.HISTORY_LOST;
                case ENGINE -> ProblemKind.ENGINE_TROUBLE;
                case DRAINED, PAUSED -> ProblemKind.NODES_NOT_IN_USE;
            };
        }
    }

    /** A drained node still has tasks. */
    record Draining(Node node, List<RemainingTask> tasks) implements Cause {
        @Override
        public ProblemKind problem() {
            return ProblemKind.NODE_DRAINING;
        }
    }

    /**
     * A task that has not left a drained node yet.
     *
     * @param blockedBy the problem that blocks the eviction; empty if the eviction merely takes time
     */
    record RemainingTask(Task task, String reason, Optional<Cause> blockedBy) {}

    /**
     * A route on a host captures traffic that is destined for overlay networks on other nodes.
     *
     * @param networks the names of the affected networks; empty if only the mesh addresses of the nodes are affected
     */
    record ConflictingRoute(Node node, MachineRange route, List<String> networks) implements Cause {
        @Override
        public ProblemKind problem() {
            return ProblemKind.NETWORK_CUT_OFF;
        }
    }

    /**
     * A node's engine isolates a network from other nodes until the network is recreated there.
     *
     * @param tasks the node's tasks that are attached to the network
     */
    record OutdatedNetwork(Node node, String network, List<Task> tasks) implements Cause {
        @Override
        public ProblemKind problem() {
            return ProblemKind.NETWORK_OUTDATED;
        }
    }

    /** A service fails repeatedly on a node. */
    record AvoidedNode(Node node, Service service, Task failed) implements Cause {
        @Override
        public ProblemKind problem() {
            return ProblemKind.NODE_AVOIDED;
        }
    }

    /**
     * A task does not accept connections for a domain.
     *
     * @param domain has the task's own target
     */
    record NotListening(Service service, Task task, Domain domain) implements Cause {
        @Override
        public ProblemKind problem() {
            return ProblemKind.NOT_LISTENING;
        }
    }

    /** A task is waiting for a node. */
    record Unschedulable(ProblemKind problem, Task task, List<RejectedNode> rejectedNodes) implements Cause {}

    /**
     * A task is waiting for the node that holds its data.
     *
     * @param holder that node; empty if it was removed
     */
    record DataUnavailable(Task task, Optional<Node> holder) implements Cause {
        @Override
        public ProblemKind problem() {
            return ProblemKind.DATA_ELSEWHERE;
        }
    }

    /** A task waits on its node until a task of a removed service has stopped using the same data. */
    record DataInUse(Task task, RemovalFence.Blocker blocker) implements Cause {
        @Override
        public ProblemKind problem() {
            return ProblemKind.DATA_IN_USE;
        }
    }

    /** A task waits for a move or restore of its volume, or that operation is failing or was cancelled. */
    record Moving(VolumeMove move) implements Cause {
        @Override
        public ProblemKind problem() {
            return move.getPhase() == VolumeMove.Phase.CANCELLED
                    ? ProblemKind.MOVE_CANCELLED
                    : ProblemKind.VOLUME_MOVING;
        }
    }

    /** A task is on a node that is down and cannot be replaced. */
    record NodeDown(Task task) implements Cause {
        @Override
        public ProblemKind problem() {
            return ProblemKind.NODE_DOWN;
        }
    }

    /** A scheduled run waits for a task of an earlier run, which is on a node that is down. */
    record RunBlocked(Task task) implements Cause {
        @Override
        public ProblemKind problem() {
            return ProblemKind.NODE_DOWN;
        }
    }

    /** The current run of a job has exceeded its timeout. */
    record RunTimedOut(Service job, String error) implements Cause {
        @Override
        public ProblemKind problem() {
            return ProblemKind.RUN_TIMED_OUT;
        }
    }

    /** A scheduled run is still in progress at the next due time. */
    record RunOverdue(Service job) implements Cause {
        @Override
        public ProblemKind problem() {
            return ProblemKind.RUN_OVERDUE;
        }
    }

    /**
     * A task terminated on its own, and its slot is being retried.
     *
     * @param consecutiveRestarts the number of restarts since a task last ran stably
     * @param nextRetryMillis the state time of the next attempt; 0 if the attempt is in progress
     */
    record Failed(ProblemKind problem, Task task, int consecutiveRestarts, long nextRetryMillis) implements Cause {}

    /** A slot's task has terminated and is not restarted. */
    record NotRestarted(Task task) implements Cause {
        @Override
        public ProblemKind problem() {
            return ProblemKind.NOT_RESTARTED;
        }
    }

    /** A task's health probe gets a redirect, so it passes without checking anything. */
    record ProbeRedirected(Service service, Task task) implements Cause {
        @Override
        public ProblemKind problem() {
            return ProblemKind.PROBE_REDIRECTED;
        }
    }

    /** A task takes a long time to start. */
    record SlowStart(Task task) implements Cause {
        @Override
        public ProblemKind problem() {
            return ProblemKind.START_SLOW;
        }
    }

    /** A rollout is paused or was rolled back. */
    record RolloutStopped(ProblemKind problem, Service service, Rollout rollout) implements Cause {}

    /** The latest deployment of a stack is in progress, or has failed. */
    record Deployment(ProblemKind problem, String stack, StackRollout rollout) implements Cause {}

    /** The import of a service from Docker Swarm is in progress, or was interrupted. */
    record UnfinishedImport(ProblemKind problem, Service service) implements Cause {}

    /** A published port is unreachable on some nodes. */
    record ClosedPort(Service service, ClosedPorts.PortProblem port) implements Cause {
        @Override
        public ProblemKind problem() {
            return ProblemKind.PORT_TAKEN_BY_OTHERS;
        }
    }

    /**
     * Every node that has a copy of a pushed image is down or removed.
     *
     * @param revision the service's current revision, or the target of its rollback
     * @param holders the nodes that are down and have a copy
     */
    record ImageUnreachable(Service service, Revision revision, List<Node> holders) implements Cause {
        @Override
        public ProblemKind problem() {
            return ProblemKind.IMAGE_UNREACHABLE;
        }

        boolean affectsOnlyRollback() {
            return revision.getNumber() != service.getRevision();
        }
    }

    /**
     * A domain name has no certificate, or may soon have none.
     *
     * @param now the wall time of the view
     */
    record Uncertified(ProblemKind problem, DomainView view, Instant now) implements Cause {}

    /** Some nodes cannot open a port for domains. */
    record ClosedDomainPort(ClosedPorts.PortProblem port) implements Cause {

        @Override
        public ProblemKind problem() {
            return ProblemKind.PORT_TAKEN_BY_OTHERS;
        }
    }

    /** The agents of some nodes are too old to serve domains. */
    record DomainsUnsupported(List<Node> nodes) implements Cause {

        @Override
        public ProblemKind problem() {
            return ProblemKind.OLDER_AGENT;
        }
    }

    /** A revision fails many of the requests to its service's domains. */
    record FailingDomain(Service service, Revision revision) implements Cause {
        @Override
        public ProblemKind problem() {
            return ProblemKind.DOMAIN_FAILING;
        }
    }

    /** The last backup of a volume has failed, or the next one is overdue. */
    record NotBackedUp(String volume, BackupProblem backup) implements Cause {
        @Override
        public ProblemKind problem() {
            return backup.getOverdue() ? ProblemKind.BACKUP_OVERDUE : ProblemKind.BACKUP_FAILED;
        }
    }

    /** A receiver of notifications or heartbeats keeps failing. */
    record FailingReceiver(String name, Receiver.Format format, DeliveryFailure failure) implements Cause {
        @Override
        public ProblemKind problem() {
            return ProblemKind.RECEIVER_FAILING;
        }
    }

    /** A global service has no eligible node. */
    record NoEligibleNodes(ProblemKind problem, Service service, String reason) implements Cause {}

    /** A removed service still has tasks. */
    record RemovalPending(Service service, List<Task> tasks) implements Cause {
        @Override
        public ProblemKind problem() {
            return ProblemKind.REMOVAL_HELD_UP;
        }
    }
}
