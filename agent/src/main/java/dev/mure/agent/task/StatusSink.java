package dev.mure.agent.task;

import dev.mure.v1.TaskStatus;
import dev.mure.v1.VolumeDeletion;

/** Takes what was seen of tasks and volumes, to be brought to the managers. */
public interface StatusSink {

    /** Must not block. States of a task come in order, each above the one before. */
    void report(String taskId, TaskStatus status, ReportPriority urgency);

    /** What became of a volume that was to be deleted. Must not block. */
    void report(VolumeDeletion volume);
}
