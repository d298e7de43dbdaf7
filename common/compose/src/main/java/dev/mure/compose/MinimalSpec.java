package dev.mure.compose;

import com.google.protobuf.Duration;
import com.google.protobuf.Message;
import dev.mure.spec.HealthChecks;
import dev.mure.spec.VolumeElsewhereLabel;
import dev.mure.spec.domain.DomainDefaults;
import dev.mure.spec.domain.DomainLabels;
import dev.mure.v1.ConfigReference;
import dev.mure.v1.ContainerSpec;
import dev.mure.v1.Domain;
import dev.mure.v1.EndpointSpec;
import dev.mure.v1.HealthConfig;
import dev.mure.v1.Mount;
import dev.mure.v1.NetworkAttachment;
import dev.mure.v1.ReplicatedJobMode;
import dev.mure.v1.RestartPolicy;
import dev.mure.v1.SecretReference;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.Share;
import dev.mure.v1.UpdateConfig;
import java.util.Comparator;
import java.util.TreeSet;

/**
 * Reduces a spec to the minimum that managers would store identically: drops the defaults documented in
 * {@code spec.proto} and the settings that its labels imply, and sorts the lists whose order managers ignore.
 */
final class MinimalSpec {
    private static final Duration ZERO = Duration.getDefaultInstance();
    private static final Domain DOMAIN_DEFAULTS = DomainDefaults.complete(Domain.getDefaultInstance());

    private MinimalSpec() {}

    static ServiceSpec of(ServiceSpec full) {
        // A probe gets its port, because an empty message would be dropped.
        ServiceSpec spec = VolumeElsewhereLabel
                .unapply(DomainLabels.unapply(HealthChecks.withProbePort(DomainLabels.apply(full))));
        ServiceSpec.Builder sorted = spec.toBuilder();
        sorted.getEndpointBuilder().clearDomains()
                .addAllDomains(DomainDefaults.complete(spec.getEndpoint().getDomainsList()).stream()
                        .map(domain -> (Domain) withoutDefaults(domain, DOMAIN_DEFAULTS)).toList());
        ContainerSpec container = spec.getTask().getContainer();
        sorted.getTaskBuilder().clearNetworks().addAllNetworks(spec.getTask().getNetworksList().stream()
                .map(network -> network.toBuilder().clearAliases()
                        .addAllAliases(new TreeSet<>(network.getAliasesList())).build())
                .sorted(Comparator.comparing(NetworkAttachment::getTarget)).toList());
        sorted.getTaskBuilder().getContainerBuilder()
                .clearMounts().addAllMounts(container.getMountsList().stream()
                        .map(mount -> (Mount) withoutDefaults(mount, Mount.getDefaultInstance())).toList())
                .clearSecrets().addAllSecrets(container.getSecretsList().stream()
                        .map(secret -> secret.toBuilder().clearSecretId().clearTemplateDriver().build())
                        .sorted(Comparator.comparing(SecretReference::getSecretName)
                                .thenComparing(secret -> secret.getFile().getName()))
                        .toList())
                .clearConfigs().addAllConfigs(container.getConfigsList().stream()
                        .map(config -> config.toBuilder().clearConfigId().clearTemplateDriver().build())
                        .sorted(Comparator.comparing(ConfigReference::getConfigName)
                                .thenComparing(config -> config.getFile().getName()))
                        .toList());
        return (ServiceSpec) withoutDefaults(sorted.build(), defaults(spec));
    }

    private static RestartPolicy.Condition defaultRestartCondition(ServiceSpec spec) {
        if (spec.hasSchedule() && spec.getTask().getRestart().getMaxAttempts() == 0) {
            return RestartPolicy.Condition.NONE;
        }
        return spec.hasReplicatedJob() || spec.hasGlobalJob()
                ? RestartPolicy.Condition.ON_FAILURE
                : RestartPolicy.Condition.ANY;
    }

    /** Returns the defaults for a spec; some of them depend on its other fields. */
    private static ServiceSpec defaults(ServiceSpec spec) {
        ServiceSpec.Builder defaults = ServiceSpec.newBuilder().setUpdate(defaults(spec.getUpdate()))
                .setRollback(defaults(spec.getRollback())).setJobTimeout(ZERO);
        if (spec.hasReplicatedJob()) {
            ReplicatedJobMode job = spec.getReplicatedJob();
            defaults.getReplicatedJobBuilder().setTotalCompletions(1)
                    .setMaxConcurrent(job.hasTotalCompletions() ? job.getTotalCompletions() : 1);
        } else {
            defaults.getReplicatedBuilder().setReplicas(1);
        }
        defaults.getEndpointBuilder().setMode(EndpointSpec.Mode.VIP);
        defaults.getTaskBuilder().getRestartBuilder()
                .setCondition(defaultRestartCondition(spec))
                .setDelay(seconds(5)).setWindow(ZERO).setMaxDelay(atLeast(300, spec.getTask().getRestart().getDelay()));
        ContainerSpec.Builder container =
                defaults.getTaskBuilder().getContainerBuilder().setStopGracePeriod(seconds(10));
        HealthConfig health = spec.getTask().getContainer().getHealth();
        if (health.getTestCount() > 1 || health.hasProbe()) {
            container.getHealthBuilder().setInterval(seconds(30)).setTimeout(seconds(30)).setRetries(3)
                    .setStartPeriod(ZERO)
                    .setStartInterval(seconds(5));
        }
        return defaults.build();
    }

    private static UpdateConfig defaults(UpdateConfig update) {
        return UpdateConfig.newBuilder().setParallelism(Share.newBuilder().setCount(1)).setDelay(ZERO)
                .setFailureAction(UpdateConfig.FailureAction.PAUSE).setMonitor(seconds(5))
                .setOrder(UpdateConfig.Order.STOP_FIRST)
                .setMinHealthy(ZERO).setStartDeadline(seconds(300))
                .setProgressDeadline(atLeast(600, update.getStartDeadline()))
                .setCanaryWait(ZERO).build();
    }

    /**
     * Clears the fields that equal their defaults. A nested message that becomes empty is cleared too, unless it
     * selects a oneof case.
     */
    private static Message withoutDefaults(Message message, Message defaults) {
        Message.Builder builder = message.toBuilder();
        message.getAllFields().forEach((field, value) -> {
            if (value instanceof Message nested && FieldValues.isNestedMessage(field)) {
                Message reduced = withoutDefaults(nested, (Message) defaults.getField(field));
                builder.setField(field, reduced);
                if (reduced.getAllFields().isEmpty() && field.getRealContainingOneof() == null) {
                    builder.clearField(field);
                }
            } else if (!field.isRepeated() && defaults.hasField(field) && value.equals(defaults.getField(field))) {
                builder.clearField(field);
            }
        });
        return builder.build();
    }

    private static Duration atLeast(int seconds, Duration duration) {
        return duration.getSeconds() >= seconds ? duration : seconds(seconds);
    }

    private static Duration seconds(int seconds) {
        return Duration.newBuilder().setSeconds(seconds).build();
    }
}
