package dev.mure.lab;

import java.util.SortedSet;

/** @deprecated Use {@link TaskControl}. */
@Deprecated
public final class Steering extends TaskControl {

    Steering(TaskControl control) {
        super(control.directory());
    }

    public void end(String taskId, int exitCode) {
        exit(taskId, exitCode);
    }

    public SortedSet<String> toldToStop() {
        return stoppingTasks();
    }
}
