package dev.mure.agent.runtime.health;

/** The result of one health check. */
public record HealthCheckResult(boolean succeeded, String output) {}
