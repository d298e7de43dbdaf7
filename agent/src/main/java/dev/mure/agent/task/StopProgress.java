package dev.mure.agent.task;

/** How far the stop of a container has come: first through its hooks, then through its signals. */
sealed interface StopProgress permits HookRecord, StopRecord {

    /** Identifies the run, because a container can be restarted externally. */
    long pid();
}
