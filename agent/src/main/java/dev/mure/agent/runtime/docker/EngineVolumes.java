package dev.mure.agent.runtime.docker;

import com.github.dockerjava.api.command.InspectVolumeResponse;
import dev.mure.agent.runtime.ContainerRequest;
import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.runtime.docker.engine.EngineConnection;
import dev.mure.agent.runtime.docker.engine.EngineConnection.Refused;
import dev.mure.agent.runtime.docker.engine.EngineErrors;
import dev.mure.v1.Mount;
import dev.mure.v1.VolumeDriver;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Lists and validates an engine's volumes. */
record EngineVolumes(EngineConnection engine) {

    private static final Duration ASK_LIMIT = Duration.ofSeconds(20);
    /** Maximum number of volumes that are reported to a manager. */
    private static final int MOST = 10_000;
    private static final int NOT_FOUND = 404;
    private static final String LATEST = ":latest";
    private static final Pattern NAMELESS = Pattern.compile("[0-9a-f]{64}");

    /** True if the engine generated the name. */
    static boolean isNameless(String name) {
        return NAMELESS.matcher(name).matches();
    }

    /**
     * Rejects an existing volume whose driver or options differ from the task's, because the engine would silently
     * ignore the difference. Accepts any existing volume if the task specifies no driver, or if the task's revision has
     * already used the volume on this host, as it may have under an older agent.
     */
    void requireAsWanted(ContainerRequest request) throws ContainerRuntimeException, InterruptedException {
        for (Mount mount : request.spec().getMountsList()) {
            VolumeDriver wanted = mount.getVolumeOptions().getDriverConfig();
            if (mount.getType() != Mount.Type.VOLUME || mount.getSource().isEmpty()
                    || wanted.equals(VolumeDriver.getDefaultInstance())) {
                continue;
            }
            Optional<InspectVolumeResponse> there = find(mount.getSource());
            if (there.isPresent()) {
                Optional<String> difference = difference(wanted, there.get());
                if (difference.isPresent() && !wasUsedBy(request, mount.getSource())) {
                    throw new ContainerRuntimeException(ContainerRuntimeException.Kind.APPLICATION, "volume " + mount.getSource()
                            + " is there with " + difference.get() + ": give the new one another name");
                }
            }
        }
    }

    /** Describes the mismatch, for example {@code device=/a, not device=/b}; empty if there is none. */
    static Optional<String> difference(VolumeDriver wanted, InspectVolumeResponse there) {
        String driver = Objects.requireNonNullElse(there.getDriver(), "");
        if (!wanted.getName().isEmpty() && !plain(wanted.getName()).equals(plain(driver))) {
            return Optional.of("driver " + driver + ", not " + wanted.getName());
        }
        Map<String, String> options = new TreeMap<>(Objects.requireNonNullElse(there.getOptions(), Map.of()));
        Map<String, String> asked = new TreeMap<>();
        wanted.getOptionsList().forEach(option -> asked.put(option.getKey(), option.getValue()));
        return asked.isEmpty() || asked.equals(options)
                ? Optional.empty()
                : Optional.of(without(options, asked) + ", not " + without(asked, options));
    }

    private static String plain(String driver) {
        return driver.endsWith(LATEST) ? driver.substring(0, driver.length() - LATEST.length()) : driver;
    }

    private static String without(Map<String, String> options, Map<String, String> others) {
        String rest = options.entrySet().stream().filter(option -> !others.entrySet().contains(option))
                .map(option -> option.getKey() + "=" + option.getValue())
                .collect(Collectors.joining(", "));
        return rest.isEmpty() ? "no more options" : rest;
    }

    private Optional<InspectVolumeResponse> find(String name) throws ContainerRuntimeException, InterruptedException {
        try {
            return Optional.of(engine.call("inspect volume " + name, ASK_LIMIT,
                    docker -> docker.inspectVolumeCmd(name).exec()));
        } catch (Refused e) {
            if (e.status() == NOT_FOUND) {
                return Optional.empty();
            }
            throw EngineErrors.infrastructure(e);
        }
    }

    private boolean wasUsedBy(ContainerRequest request, String volume) throws ContainerRuntimeException, InterruptedException {
        try {
            return engine.call("list containers with " + volume, ASK_LIMIT, docker -> docker.listContainersCmd()
                    .withShowAll(true)
                    .withVolumeFilter(List.of(volume))
                    .withLabelFilter(Map.of(ContainerLabels.SERVICE_ID, request.serviceId(), ContainerLabels.REVISION,
                            Long.toString(request.revision())))
                    .exec()).size() > 0;
        } catch (Refused e) {
            throw EngineErrors.infrastructure(e);
        }
    }

    /** Returns the names of all volumes that are not anonymous. */
    List<String> named() throws ContainerRuntimeException, InterruptedException {
        try {
            List<InspectVolumeResponse> all = engine.call("list volumes", ASK_LIMIT,
                    docker -> docker.listVolumesCmd().exec().getVolumes());
            return Objects.requireNonNullElse(all, List.<InspectVolumeResponse>of())
                    .stream()
                    .map(InspectVolumeResponse::getName)
                    .filter(name -> !isNameless(name))
                    .limit(MOST)
                    .toList();
        } catch (Refused e) {
            throw EngineErrors.infrastructure(e);
        }
    }
}
