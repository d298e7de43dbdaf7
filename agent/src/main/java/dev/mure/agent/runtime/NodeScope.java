package dev.mure.agent.runtime;

/** Selects the containers of one node of one cluster. All other containers on the host must be left untouched. */
public record NodeScope(String clusterId, String nodeId) {}
