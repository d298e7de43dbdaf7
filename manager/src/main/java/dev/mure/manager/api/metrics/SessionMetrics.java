package dev.mure.manager.api.metrics;

import dev.mure.manager.api.dispatcher.Dispatcher;

/** Metrics of the agent sessions on one manager. */
public final class SessionMetrics {

    private SessionMetrics() {}

    /** Registers the metrics. */
    public static void register(Metrics metrics, Dispatcher dispatcher) {
        metrics.gauge("mure_agent_sessions", "Agents that have a session with this manager.",
                dispatcher::sessionCount);
        metrics.gauge("mure_agent_streams", "Open agent streams, with or without a session.",
                dispatcher::streamCount);
        metrics.counter("mure_agent_sessions_opened_total", "Sessions that agents opened with this manager.",
                dispatcher::openedSessions);
        metrics.gauge("mure_agent_reports_waiting",
                "Sessions with reports that the leader has not committed yet.",
                dispatcher::pendingReportCount);
    }
}
