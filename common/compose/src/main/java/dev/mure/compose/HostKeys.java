package dev.mure.compose;

import dev.mure.compose.yaml.Scalars;
import dev.mure.compose.yaml.WarningCollector;
import dev.mure.compose.yaml.YamlValue;
import dev.mure.spec.host.DeviceText;
import dev.mure.spec.host.SecurityOptions;
import dev.mure.v1.DeviceMapping;
import dev.mure.v1.DeviceRequest;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Reads the keys of a service that reach into its host: namespaces, security options, devices and GPUs. */
final class HostKeys {
    private static final KeyTable DEVICE =
            new KeyTable(DeviceMapping.getDescriptor()).fields("source", "target", "permissions");
    private static final KeyTable DEVICE_REQUEST = new KeyTable(DeviceRequest.getDescriptor())
            .fields("driver")
            .field("count", "count", CommonSyntaxes.scalar(HostKeys::readCount))
            .fields("device_ids", "capabilities", "options");

    static final ValueSyntax PID = namespaceMode("only host is supported", "host");
    static final ValueSyntax IPC = namespaceMode("tasks share no namespace with other containers", "host", "private",
            "shareable", "none");
    static final ValueSyntax SECURITY_OPTIONS = CommonSyntaxes.list(HostKeys::readSecurityOption);
    static final ValueSyntax DEVICES = CommonSyntaxes.list(DEVICE.withPreprocessor(HostKeys::deviceToLongForm),
            device -> List.of(device.get("target").textOr(device.get("source").text())));
    static final ValueSyntax DEVICE_REQUESTS = CommonSyntaxes.list(DEVICE_REQUEST);
    /** A list of requests, or just a count. */
    static final ValueSyntax GPUS = CommonSyntaxes
            .list(DEVICE_REQUEST.withPreprocessor((request, _) -> request.toMapping("count")))
            .withMerge((_, later) -> later);

    private HostKeys() {}

    /** Returns the requests under {@code gpus} and {@code deploy.resources.reservations.devices}. */
    static List<DeviceRequest> deviceRequests(YamlValue service, WarningCollector warnings) {
        Stream<DeviceRequest.Builder> reserved = service.get("deploy").get("resources").get("reservations")
                .get("devices").items().stream().filter(HostKeys::requestsAnyDevice)
                .map(request -> DEVICE_REQUEST.fill(request, DeviceRequest.newBuilder(), warnings));
        Stream<DeviceRequest.Builder> gpus = service.get("gpus").items().stream().filter(HostKeys::requestsAnyDevice)
                .map(request -> DEVICE_REQUEST.fill(request, DeviceRequest.newBuilder(), warnings)
                        .addCapabilities(DeviceText.GPU));
        return Stream.concat(reserved, gpus).map(request -> DeviceText.withDefaults(request.build())).toList();
    }

    /** A count of 0 requests nothing in a compose file, whereas a spec reads it as absent, and so as all devices. */
    private static boolean requestsAnyDevice(YamlValue request) {
        return !request.get("count").text().equals("0") || !request.get("device_ids").items().isEmpty();
    }

    /** Returns the {@code deploy} mapping with the requests as reservations. */
    static YamlValue withDeviceRequests(YamlValue deploy, List<DeviceRequest> requests) {
        YamlValue resources = deploy.get("resources");
        YamlValue reservations = resources.get("reservations").withUnlessEmpty("devices",
                YamlValue.of(requests.stream().map(HostKeys::write).toList()));
        return deploy.withUnlessEmpty("resources", resources.withUnlessEmpty("reservations", reservations));
    }

    /** Omits the count if all devices are requested, which is the default. */
    private static YamlValue write(DeviceRequest request) {
        YamlValue value = DEVICE_REQUEST.write(request);
        return request.getCount() == DeviceText.ALL ? value.without("count") : value;
    }

    private static YamlValue readCount(YamlValue count) {
        return count.withUnquoted(Scalars.parse(count, "all or a number",
                text -> text.equalsIgnoreCase("all") ? DeviceText.ALL : Long.parseLong(text)));
    }

    private static ValueSyntax namespaceMode(String reasonForOthers, String... supported) {
        return (mode, context) -> {
            if (context.isUnresolved(mode) || mode.text().isEmpty() || List.of(supported).contains(mode.text())) {
                return CommonSyntaxes.STRING.read(mode, context);
            }
            context.warnings().addNoEffect(mode, reasonForOthers);
            return mode.withContent("");
        };
    }

    static void rejectUserNamespace(YamlValue mode) {
        if (!mode.text().isEmpty()) {
            throw mode.error("a task cannot choose its user namespace: delete the key; the engine's userns-remap"
                    + " applies to all tasks of a node");
        }
    }

    /** Replaces the path of a seccomp profile with its content, because the nodes do not have the file. */
    private static YamlValue readSecurityOption(YamlValue option, ReadContext context) {
        if (context.isUnresolved(option)) {
            return option;
        }
        Optional<String> file = SecurityOptions.seccompFile(option.text());
        if (file.isPresent()) {
            String profile = SecurityOptions.seccompProfile(context.fileSystem()
                    .readText(context.resolvePath(option.withContent(file.get())), option.location()));
            if (!SecurityOptions.isValid(profile)) {
                throw option.invalidValue("a file with a seccomp profile in JSON");
            }
            return option.withContent(profile);
        }
        if (!SecurityOptions.isValid(option.text())) {
            throw option.error("cannot be applied: delete the option, or use " + SecurityOptions.EXPECTED);
        }
        return option.withContent(SecurityOptions.normalize(option.text()));
    }

    private static YamlValue deviceToLongForm(YamlValue device, ReadContext context) {
        if (device.isMapping()) {
            return device;
        }
        DeviceMapping parsed = DeviceText.parseDevice(device.text())
                .orElseThrow(() -> device.invalidValue(DeviceText.EXPECTED_DEVICE));
        return device.withContent(DEVICE.write(parsed).mapScalars(part -> device.withContent(part.text())).entries());
    }
}
