package dev.mure.agent.runtime.process;

import dev.mure.agent.files.TaskFile;
import dev.mure.agent.files.TaskFileMounts;
import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.v1.FileTarget;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Delivers secrets and configs to a plain process: as files in a directory named by a variable, like systemd
 * credentials, and as environment variables.
 *
 * @param entries the files of the directory
 * @param variables the values by variable name; never written to disk
 */
record ProcessSecrets(Map<String, TaskFileMounts.Entry> entries, Map<String, String> variables) {

    static final String DIRECTORY_VARIABLE = "CREDENTIALS_DIRECTORY";

    static ProcessSecrets of(List<TaskFile> files) throws ContainerRuntimeException {
        Map<String, TaskFileMounts.Entry> entries = new LinkedHashMap<>();
        Map<String, String> variables = new LinkedHashMap<>();
        for (TaskFile file : files) {
            if (file.target().isPresent()) {
                FileTarget target = file.target().get();
                if (target.getName().startsWith("/")) {
                    throw applicationError(
                            file + ": target " + target.getName()
                                    + " is not supported for a plain process, which reads it from $"
                                    + DIRECTORY_VARIABLE + ": use a name without a leading '/'");
                }
                // No owner or group is set: changing them needs privileges, and other users cannot enter the directory.
                TaskFileMounts.Entry entry =
                        new TaskFileMounts.Entry(file.content(), Optional.empty(), Optional.empty(), target.getMode());
                if (entries.put(target.getName(), entry) != null) {
                    throw applicationError(
                            file + ": another file is called " + target.getName() + " in $" + DIRECTORY_VARIABLE
                                    + ": use another target");
                }
            }
            if (!file.env().isEmpty()) {
                variables.put(file.env(), variableValue(file));
            }
        }
        return new ProcessSecrets(entries, variables);
    }

    /** Returns the content as a variable value, without the trailing line breaks that files usually have. */
    private static String variableValue(TaskFile file) throws ContainerRuntimeException {
        String text = file.content().toStringUtf8();
        if (!file.content().isValidUtf8() || text.indexOf('\0') >= 0) {
            throw applicationError(
                    file + " is not text, so it can't be the variable " + file.env() + ": use it as a file");
        }
        // Without the lookbehind, a run of line breaks would be scanned again from each of them.
        return text.replaceFirst("(?<![\r\n])[\r\n]++\\z", "");
    }

    private static ContainerRuntimeException applicationError(String reason) {
        return new ContainerRuntimeException(ContainerRuntimeException.Kind.APPLICATION, reason);
    }

    /** Omits the secret content. */
    @Override
    public String toString() {
        return entries.keySet() + " " + variables.keySet();
    }
}
