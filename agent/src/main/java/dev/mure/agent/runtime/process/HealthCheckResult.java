package dev.mure.agent.runtime.process;

/** What one health check said. */
record HealthCheckResult(boolean succeeded, String output) {}
