package dev.mure.agent.runtime.docker;

import dev.mure.agent.error.CodedError;
import dev.mure.agent.runtime.ContainerRequest;
import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.runtime.docker.engine.EngineConnection;
import dev.mure.agent.runtime.docker.engine.EngineConnection.EngineApiException;
import dev.mure.agent.runtime.docker.engine.EngineErrors;
import dev.mure.agent.runtime.docker.engine.EngineQueries;
import dev.mure.agent.runtime.docker.engine.InspectedVolume;
import dev.mure.features.VolumeNames;
import dev.mure.v1.ErrorReason.Code;
import dev.mure.v1.Mount;
import dev.mure.v1.VolumeDriver;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Lists and validates an engine's volumes. */
record EngineVolumes(EngineConnection engine) {

    private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(20);
    /** Maximum number of volumes that are reported to a manager. */
    private static final int MAX_VOLUMES = 10_000;
    private static final int NOT_FOUND = 404;
    private static final String LATEST_TAG = ":latest";
    private static final Pattern ANONYMOUS_NAME = Pattern.compile("[0-9a-f]{64}");

    /** True if the engine generated the name. */
    static boolean isAnonymous(String name) {
        return ANONYMOUS_NAME.matcher(name).matches();
    }

    /**
     * Rejects an existing volume whose driver or options differ from the task's, because the engine would silently
     * ignore the difference. Accepts any existing volume if the task specifies no driver, or if the task's revision has
     * already used the volume on this host, as it may have under an older agent.
     */
    void requireMatchingDrivers(ContainerRequest request) throws ContainerRuntimeException, InterruptedException {
        for (Mount mount : request.spec().getMountsList()) {
            VolumeDriver desired = mount.getVolumeOptions().getDriverConfig();
            if (mount.getType() != Mount.Type.VOLUME || mount.getSource().isEmpty()
                    || desired.equals(VolumeDriver.getDefaultInstance())) {
                continue;
            }
            Optional<InspectedVolume> existing = find(mount.getSource());
            if (existing.isPresent()) {
                Optional<String> difference = difference(desired, existing.get());
                if (difference.isPresent() && !wasUsedBy(request, mount.getSource())) {
                    throw new ContainerRuntimeException(ContainerRuntimeException.Kind.APPLICATION,
                            new CodedError(Code.VOLUME_DIFFERS, mount.getSource(), "volume " + mount.getSource()
                                    + " is there with " + difference.get() + ": give the new one another name"));
                }
            }
        }
    }

    /** Describes the mismatch, for example {@code device=/a, not device=/b}; empty if there is none. */
    static Optional<String> difference(VolumeDriver desired, InspectedVolume existing) {
        String driver = existing.driver();
        if (!desired.getName().isEmpty() && !withoutLatestTag(desired.getName()).equals(withoutLatestTag(driver))) {
            return Optional.of("driver " + driver + ", not " + desired.getName());
        }
        Map<String, String> options = new TreeMap<>(existing.options());
        Map<String, String> desiredOptions = new TreeMap<>();
        desired.getOptionsList().forEach(option -> desiredOptions.put(option.getKey(), option.getValue()));
        return desiredOptions.isEmpty() || desiredOptions.equals(options)
                ? Optional.empty()
                : Optional.of(formatExtraOptions(options, desiredOptions) + ", not "
                        + formatExtraOptions(desiredOptions, options));
    }

    private static String withoutLatestTag(String driver) {
        return driver.endsWith(LATEST_TAG) ? driver.substring(0, driver.length() - LATEST_TAG.length()) : driver;
    }

    private static String formatExtraOptions(Map<String, String> options, Map<String, String> others) {
        String extra = options.entrySet().stream().filter(option -> !others.entrySet().contains(option))
                .map(option -> option.getKey() + "=" + option.getValue())
                .collect(Collectors.joining(", "));
        return extra.isEmpty() ? "no other options" : extra;
    }

    Optional<InspectedVolume> find(String name) throws ContainerRuntimeException, InterruptedException {
        if (VolumeNames.requiresPlugin(name)) {
            // Such a name cannot be part of a path: the engine resolves ".." and "//" even if they are escaped.
            return list().stream().filter(volume -> name.equals(volume.name())).findFirst();
        }
        try {
            return Optional.of(engine.query(REQUEST_TIMEOUT).volume(name));
        } catch (EngineApiException e) {
            if (e.status() == NOT_FOUND) {
                return Optional.empty();
            }
            throw EngineErrors.infrastructure(e);
        }
    }

    private boolean wasUsedBy(ContainerRequest request, String volume)
            throws ContainerRuntimeException, InterruptedException {
        try {
            List<String> labels = EngineQueries.labelFilter(Map.of(ContainerLabels.SERVICE_ID, request.serviceId(),
                    ContainerLabels.REVISION, Long.toString(request.revision())));
            return !engine.query(REQUEST_TIMEOUT).allContainers(Map.of("volume", List.of(volume), "label", labels))
                    .isEmpty();
        } catch (EngineApiException e) {
            throw EngineErrors.infrastructure(e);
        }
    }

    /** Returns the names of all volumes that are not anonymous. */
    List<String> listNamed() throws ContainerRuntimeException, InterruptedException {
        return list().stream()
                .map(InspectedVolume::name)
                .filter(name -> !isAnonymous(name))
                .limit(MAX_VOLUMES)
                .toList();
    }

    List<InspectedVolume> list() throws ContainerRuntimeException, InterruptedException {
        try {
            return engine.query(REQUEST_TIMEOUT).volumes();
        } catch (EngineApiException e) {
            throw EngineErrors.infrastructure(e);
        }
    }
}
