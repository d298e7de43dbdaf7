package dev.mure.manager.api.docker;

import dev.mure.docker.DockerPrivileges;
import dev.mure.docker.SpecJson;
import dev.mure.node.ShellQuoting;
import dev.mure.spec.host.SecurityOptions;
import dev.mure.v1.DockerSpec;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.ServiceView;
import java.util.List;

/**
 * The security options that a Docker client's update results in.
 *
 * @param warnings one line for each option that the client sent but that has no effect
 */
record RequestedPrivileges(List<String> options, List<String> warnings) {
    private static final String FIELD = "TaskTemplate.ContainerSpec.Privileges";

    /**
     * Earlier releases stored privileges only to show them. A client sends them back with every update, which must not
     * activate them.
     */
    static RequestedPrivileges forUpdate(ServiceView service, ServiceSpec sent) {
        DockerSpec current = service.getDocker().getCurrent();
        List<String> shown = SpecJson.of(current.getSpec(), service.getDesiredTasks())
                .withSentFields(current.getSentFieldsList()).securityOptions();
        List<String> stored = optionsOf(service.getSpec());
        List<String> options = DockerPrivileges.applyChanges(stored, shown, optionsOf(sent));
        List<String> warnings = optionsOf(sent).stream().filter(option -> !options.contains(option))
                .map(option -> inactiveWarning(option, service.getSpec().getName())).toList();
        return new RequestedPrivileges(options, warnings);
    }

    ServiceSpec applyTo(ServiceSpec spec) {
        ServiceSpec.Builder changed = spec.toBuilder();
        changed.getTaskBuilder().getContainerBuilder().clearSecurityOptions().addAllSecurityOptions(options);
        return changed.build();
    }

    private static String inactiveWarning(String option, String service) {
        String flagValue = SecurityOptions.abbreviate(option).equals(option) ? option : "seccomp=FILE";
        return FIELD + " was set before it could take effect: apply it with 'mure service update --security-opt-add "
                + ShellQuoting.quote(flagValue) + ' ' + service + "'";
    }

    private static List<String> optionsOf(ServiceSpec spec) {
        return spec.getTask().getContainer().getSecurityOptionsList();
    }
}
