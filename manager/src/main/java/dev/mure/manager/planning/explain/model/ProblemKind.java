package dev.mure.manager.planning.explain.model;

import java.util.Locale;

/** The kinds of problem that can be explained. Each has an entry in docs/troubleshooting.md. */
public enum ProblemKind {
    // Problems of the managers.
    QUORUM_LOST, NO_LEADER, HISTORY_LOST, STATES_DIFFER, MANAGER_SILENT, MANAGER_STALLED, MANAGER_MOVED,
    ROOT_OUT_OF_TIME, STATE_QUOTA, HEAP_TOO_SMALL, CLUSTER_BACKUP_REFUSED,
    // Bugs that the leader contains.
    PLANNER_SKIPPED, STACK_SKIPPED,
    // A change does not fit into a log entry.
    CHANGE_TOO_LARGE,
    // Problems of a client certificate.
    DEPLOY_CERTIFICATE_EXPIRING,
    // Problems of a node.
    NODE_DOWN, ENGINE_TROUBLE, NODE_DRAINING, NODE_AVOIDED, NODE_CLONED, NETWORK_CUT_OFF, NETWORK_OUTDATED,
    DISK_FAULT, DISK_FILLING, HOSTNAME_SHARED, DATA_ONLY_HERE, BACKUPS_BESIDE_VOLUME,
    // Problems of firewalls, and of the paths between nodes.
    UDP_BLOCKED, TCP_BLOCKED, ADDRESS_FAMILIES_DIFFER, ENGINE_RULES_MISSING, FORWARDING_BLOCKED,
    NETWORK_SETUP_FAILS, CONNTRACK_FULL,
    // A task cannot be scheduled.
    NO_NODES, NODES_NOT_IN_USE, NO_CPUS, NO_MEMORY, CONSTRAINT_NOT_MET, OLDER_AGENT, NOT_SUPPORTED, NO_NETWORKS,
    NO_NODE_ADDRESS, PLATFORM_NOT_MET, DEVICE_MISSING, NO_ADDRESS, NO_GENERIC_RESOURCE, MAX_REPLICAS_REACHED,
    PORT_TAKEN,
    DATA_ELSEWHERE,
    VOLUME_BEING_REMOVED,
    DATA_IN_USE,
    VOLUME_OUTDATED,
    // A task waits so that an exclusive mount has one writer, or replicas have shared such a mount all along.
    SECOND_WRITER, WRITER_LOST, REPLICAS_SHARE_DATA,
    // Services do not share a volume that they all name.
    VOLUME_SPLIT,
    // Services of two stacks run the same database on the same files.
    SECOND_DATABASE,
    // A service has started without existing data, because its constraints exclude that node.
    VOLUME_DATA_EXCLUDED,
    // A service keeps its data in an anonymous volume of its image.
    VOLUME_UNMOUNTED,
    // Problems of a move or restore of a volume.
    VOLUME_MOVING, MOVE_CANCELLED,
    // A task cannot be prepared or started.
    IMAGE_MISSING, REGISTRY_LOGIN_MISSING, REGISTRY_LOGIN_REFUSED, REGISTRY_BUSY, REGISTRY_UNREACHABLE, COMMAND_MISSING,
    REGISTRY_WITHOUT_TLS, REGISTRY_UNTRUSTED, IMAGE_UNREACHABLE,
    EXEC_FORMAT_ERROR, MOUNT_REFUSED, VOLUME_DIFFERS, VOLUME_REFUSED, FILE_MISSING,
    PORT_TAKEN_BY_OTHERS,
    DISK_FULL, START_SLOW, NOT_LISTENING,
    // A task runs.
    PROBE_REDIRECTED, FILE_OUTDATED, REPLICAS_NOT_SPREAD, DIRECTORY_LEFT_BEHIND,
    // A task is stopping.
    SLOW_STOP,
    // A task terminated.
    OUT_OF_MEMORY, PROGRAM_KILLED, UNHEALTHY, PROGRAM_ENDED, TASK_FAILED, NOT_RESTARTED, RECURRING_FAILURES,
    // Problems of a service's tasks together.
    BUDGET_USED_UP, NO_PRIMARY,
    // Problems of a job's run.
    RUN_TIMED_OUT, RUN_OVERDUE,
    // Problems of an update.
    UPDATE_FAILED, UPDATE_STUCK, CANARY_WAITS, STAGE_WAITS, UPDATE_PAUSED, UPDATE_HELD, ROLLED_BACK, UPDATE_JUDGED_BAD,
    // Problems of a stack deployment.
    DEPLOYMENT_RUNNING, DEPLOYMENT_ROLLED_BACK, DEPLOYMENT_ROLLBACK_FAILED, CHANGED_BY_HAND,
    // Problems of an import from Docker Swarm.
    IMPORT_RUNNING, IMPORT_INTERRUPTED,
    // Problems of a volume's backups.
    BACKUP_FAILED, BACKUP_OVERDUE, BACKUP_DAMAGED,
    // Problems of a domain's requests.
    DOMAIN_FAILING,
    // Problems of a domain's certificate.
    ACME_TERMS_NOT_AGREED,
    DOMAIN_UNRESOLVED,
    DOMAIN_POINTS_ELSEWHERE,
    DOMAIN_PORT_CLOSED,
    PROTECTION_BYPASSED,
    CERTIFICATE_RATE_LIMITED,
    CERTIFICATE_FAILED,
    CERTIFICATE_EXPIRING,

    // Problems of notifications.
    RECEIVER_FAILING,

    // Problems of a removed service.
    REMOVAL_HELD_UP;

    /** Returns the machine-readable code, such as {@code image-missing}. */
    public String code() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
