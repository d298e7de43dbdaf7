package dev.mure.agent.runtime.process;

/** The result of one health check. */
record HealthCheckResult(boolean succeeded, String output) {}
