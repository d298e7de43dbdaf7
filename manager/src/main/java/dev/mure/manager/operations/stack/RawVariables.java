package dev.mure.manager.operations.stack;

import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.EnvFileLine;
import dev.mure.v1.StackStep;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Protects the variables that a service has got from an env file literally, as from {@code docker stack deploy}. The
 * same file has other values in Compose's reading, and a database may have stored a password with its quotes.
 */
final class RawVariables {

    private RawVariables() {}

    /** Refuses a step that replaces a variable that equals its line. The message has no value. */
    static void requireKept(ClusterState state, StackStep step, List<EnvFileLine> lines) throws RejectedException {
        Set<String> replaced = new HashSet<>();
        state.serviceByName(step.getServiceName()).filter(_ -> step.hasNext()).flatMap(state::currentRevision)
                .ifPresent(revision -> replaced.addAll(revision.getTask().getContainer().getEnvList()));
        step.getNext().getSpec().getTask().getContainer().getEnvList().forEach(replaced::remove);
        List<EnvFileLine> affected = lines.stream()
                .filter(line -> line.getService().equals(step.getServiceName()) && replaced.contains(line.getText()))
                .toList();
        if (affected.isEmpty()) {
            return;
        }
        List<String> names = affected.stream().map(line -> line.getText().split("=", 2)[0]).distinct().toList();
        List<String> files = affected.stream().map(EnvFileLine::getFile).distinct().toList();
        throw new RejectedException(RejectedException.Kind.FAILED_PRECONDITION, "env_file would change "
                + String.join(", ", names) + ", which the service has as written in " + String.join(", ", files)
                + ", with any quotes, comment and $: to keep that, write \"- {path: FILE, format: raw}\" under env_file;"
                + " or correct the service first with 'mure service update"
                + names.stream().map(name -> " --env-add " + name + "=VALUE").collect(Collectors.joining()) + ' '
                + step.getServiceName() + "'");
    }
}
