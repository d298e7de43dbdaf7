package dev.mure.spec;

import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Duration;
import com.google.protobuf.util.Durations;
import dev.mure.node.template.GoDuration;
import dev.mure.spec.domain.DomainText;
import dev.mure.spec.host.DeviceText;
import dev.mure.spec.placement.GenericResourceKind;
import dev.mure.v1.ConfigReference;
import dev.mure.v1.DeviceMapping;
import dev.mure.v1.DeviceRequest;
import dev.mure.v1.Domain;
import dev.mure.v1.FileTarget;
import dev.mure.v1.GenericResource;
import dev.mure.v1.ImagePlatform;
import dev.mure.v1.IngressPort;
import dev.mure.v1.Label;
import dev.mure.v1.LifecycleHook;
import dev.mure.v1.Mount;
import dev.mure.v1.NetworkAttachment;
import dev.mure.v1.PlacementPreference;
import dev.mure.v1.PortConfig;
import dev.mure.v1.SecretReference;
import dev.mure.v1.Share;
import dev.mure.v1.Ulimit;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;

/** Formats the value of a spec's field on one line, like the argument of its flag. */
final class SpecValueText {

    private static final int SHORT_ID_LENGTH = 12;
    private static final List<String> BYTE_UNITS = List.of("", "K", "M", "G");

    private SpecValueText() {}

    /** Like {@link #format(Object)}, for a field whose number may have a unit. */
    static String format(FieldDescriptor field, Object value) {
        if (value instanceof Long nanoCpus && field.getName().equals("nano_cpus")) {
            return formatCpus(nanoCpus);
        }
        return value instanceof Long bytes && field.getName().endsWith("_bytes") ? formatBytes(bytes) : format(value);
    }

    static String formatCpus(long nanoCpus) {
        return BigDecimal.valueOf(nanoCpus, 9).stripTrailingZeros().toPlainString();
    }

    /** Never rounds, so that two sizes never read the same. */
    private static String formatBytes(long bytes) {
        int exponent = bytes <= 0 ? 0 : Math.min(Long.numberOfTrailingZeros(bytes) / 10, BYTE_UNITS.size() - 1);
        return (bytes >> (10 * exponent)) + BYTE_UNITS.get(exponent);
    }

    static String format(Object value) {
        return switch (value) {
            case Duration duration -> GoDuration.formatMillis(Durations.toMillis(duration));
            case Share share -> share.hasPercent()
                    ? share.getPercent() + "%"
                    : Integer.toUnsignedString(share.getCount());
            case PortConfig port -> port.getPublishedPort() + ":" + port.getTargetPort() + '/'
                    + port.getProtocol().name().toLowerCase(Locale.ROOT) + ",mode=host";
            case IngressPort port -> (port.getOnlyAt().isEmpty() ? "" : port.getOnlyAt() + ':')
                    + port.getPublishedPort() + ':' + port.getTargetPort() + '/'
                    + port.getProtocol().name().toLowerCase(Locale.ROOT)
                    + (port.getClientAddressKept() ? ",client-address=kept" : "");
            case SecretReference secret ->
                    formatFile(secret.getSecretName(), secret.getSecretId(), secret.getFile(), secret.getEnv());
            case ConfigReference config ->
                    formatFile(config.getConfigName(), config.getConfigId(), config.getFile(), "");
            case NetworkAttachment network -> network.getTarget() + network.getAliasesList()
                    .stream()
                    .map(alias -> ",alias=" + alias)
                    .collect(Collectors.joining());
            case LifecycleHook hook -> '[' + LifecycleHooks.format(hook) + ']';
            case Domain domain -> DomainText.format(domain);
            case Mount mount -> MountText.of(mount);
            case DeviceMapping device -> DeviceText.format(device);
            case DeviceRequest request -> DeviceText.format(request);
            case Ulimit limit -> limit.getName() + '=' + limit.getSoft() + ':' + limit.getHard();
            case PlacementPreference preference -> "spread=" + preference.getSpread().getSpreadDescriptor();
            case ImagePlatform platform -> platform.getOs() + '/' + platform.getArchitecture();
            case GenericResource resource -> formatResource(resource);
            case Label label -> label.getKey() + '=' + label.getValue();
            case EnumValueDescriptor constant -> constant.getName().toLowerCase(Locale.ROOT).replace('_', '-');
            default -> value.toString();
        };
    }

    private static String formatResource(GenericResource resource) {
        String value = resource.hasNamedResourceSpec()
                ? resource.getNamedResourceSpec().getValue()
                : Long.toString(resource.getDiscreteResourceSpec().getValue());
        return GenericResourceKind.of(resource) + '=' + value;
    }

    /** Formats a secret or config with the short id of its version, and the options that are not defaults. */
    private static String formatFile(String name, String id, FileTarget file, String variable) {
        List<String> fields = new ArrayList<>();
        fields.add(name + '@' + id.substring(0, Math.min(SHORT_ID_LENGTH, id.length())));
        // By default, a secret with a variable has no file.
        String defaultTarget = variable.isEmpty() ? name : "";
        addOption(fields, "target", file.getName(), defaultTarget);
        addOption(fields, "uid", file.getUid(), FileOwners.ROOT);
        addOption(fields, "gid", file.getGid(), FileOwners.ROOT);
        if (file.hasMode() && file.getMode() != FileTargets.DEFAULT_MODE) {
            fields.add("mode=0" + Integer.toOctalString(file.getMode()));
        }
        addOption(fields, "env", variable, "");
        return String.join(",", fields);
    }

    private static void addOption(List<String> fields, String key, String value, String defaultValue) {
        if (!value.isEmpty() && !value.equals(defaultValue)) {
            fields.add(CsvFields.quote(key + '=' + value));
        }
    }
}
