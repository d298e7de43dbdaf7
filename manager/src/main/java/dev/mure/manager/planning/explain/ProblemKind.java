package dev.mure.manager.planning.explain;

import java.util.Locale;

/** What can be wrong. Each has its line in docs/troubleshooting.md. */
public enum ProblemKind {
    // The managers.
    QUORUM_LOST, NO_LEADER, MANAGER_SILENT, ROOT_OUT_OF_TIME,
    // A node.
    NODE_DOWN, ENGINE_TROUBLE, NODE_DRAINING, NODE_AVOIDED, NETWORK_CUT_OFF, NETWORK_OUTDATED,
    // A task finds no node.
    NO_NODES, NODES_NOT_IN_USE, NO_CPUS, NO_MEMORY, CONSTRAINT_NOT_MET, OLDER_AGENT, NOT_SUPPORTED, NO_NETWORKS,
    PLATFORM_NOT_MET, NO_ADDRESS, NO_GENERIC_RESOURCE, MAX_REPLICAS_REACHED,
    PORT_TAKEN,
    DATA_ELSEWHERE,
    VOLUME_BEING_REMOVED,
    DATA_IN_USE,
    // A task can't be prepared or started.
    IMAGE_MISSING, REGISTRY_LOGIN_MISSING, REGISTRY_LOGIN_REFUSED, REGISTRY_BUSY, REGISTRY_UNREACHABLE, COMMAND_MISSING,
    REGISTRY_WITHOUT_TLS, REGISTRY_UNTRUSTED,
    EXEC_FORMAT_ERROR, MOUNT_REFUSED, VOLUME_DIFFERS, FILE_MISSING,
    PORT_TAKEN_BY_OTHERS,
    DISK_FULL, START_SLOW,
    // A task ended.
    OUT_OF_MEMORY, SHM_FULL, PROGRAM_KILLED, UNHEALTHY, PROGRAM_ENDED, TASK_FAILED, NOT_RESTARTED,
    // An update.
    UPDATE_FAILED, UPDATE_STUCK, CANARY_WAITS, STAGE_WAITS, UPDATE_PAUSED, ROLLED_BACK,
    // The deployment of a stack.
    DEPLOYMENT_RUNNING, DEPLOYMENT_ROLLED_BACK, DEPLOYMENT_ROLLBACK_FAILED,
    // A removed service.
    REMOVAL_HELD_UP;

    /** For programs: {@code image-missing}. */
    public String code() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
