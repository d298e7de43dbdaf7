package dev.mure.agent.task;

import dev.mure.v1.TaskStatus;
import dev.mure.v1.VolumeDeletion;

/** Receives the observed statuses of tasks and volumes, for delivery to the managers. */
public interface StatusSink {

    /** Reports a task's status. States arrive in ascending order. Must not block. */
    void report(String taskId, TaskStatus status, ReportPriority priority);

    /** Reports the result of a volume deletion. Must not block. */
    void report(VolumeDeletion volume);
}
