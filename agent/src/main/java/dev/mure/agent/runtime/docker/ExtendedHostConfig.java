package dev.mure.agent.runtime.docker;

import com.github.dockerjava.api.model.HostConfig;
import com.github.dockerjava.api.model.LogConfig;
import com.github.dockerjava.api.model.Ulimit;
import dev.mure.v1.ContainerSpec;
import dev.mure.v1.Label;
import dev.mure.v1.LogDriver;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * A container's host configuration that accepts arbitrary log drivers and capabilities, for which the Docker library
 * has only fixed enums.
 */
final class ExtendedHostConfig extends HostConfig {

    private static final long serialVersionUID = 1L;

    private static final String JSON_FILE = LogConfig.LoggingType.JSON_FILE.getType();

    private final transient Map<String, Object> more = new LinkedHashMap<>();

    @Override
    public Map<String, Object> getRawValues() {
        return more;
    }

    /**
     * Configures logging.
     *
     * @param logRotation limits for logs that would otherwise fill the disk; the task's own options take precedence
     */
    void logTo(LogDriver driver, Optional<LogConfig> logRotation) {
        boolean toFile = driver.getName().isEmpty() || driver.getName().equals(JSON_FILE);
        Map<String, String> options = new LinkedHashMap<>();
        logRotation.filter(_ -> toFile).ifPresent(rotation -> options.putAll(rotation.getConfig()));
        options.putAll(map(driver.getOptionsList()));
        String name = driver.getName().isEmpty() && logRotation.isPresent() ? JSON_FILE : driver.getName();
        if (!name.isEmpty() || !options.isEmpty()) {
            more.put("LogConfig", Map.of("Type", name, "Config", options));
        }
    }

    void add(ContainerSpec spec) {
        if (spec.getCapabilityAddCount() > 0) {
            more.put("CapAdd", List.copyOf(spec.getCapabilityAddList()));
        }
        if (spec.getCapabilityDropCount() > 0) {
            more.put("CapDrop", List.copyOf(spec.getCapabilityDropList()));
        }
        if (spec.getSysctlsCount() > 0) {
            withSysctls(map(spec.getSysctlsList()));
        }
        if (spec.getUlimitsCount() > 0) {
            withUlimits(spec.getUlimitsList().stream()
                    .map(limit -> new Ulimit(limit.getName(), limit.getSoft(), limit.getHard()))
                    .toList());
        }
        if (spec.getHostsCount() > 0) {
            withExtraHosts(spec.getHostsList().stream()
                    .flatMap(line -> {
                        List<String> fields = List.of(line.split(" +"));
                        return fields.stream().skip(1).map(name -> name + ':' + fields.getFirst());
                    })
                    .toArray(String[]::new));
        }
        if (spec.getOomScoreAdj() != 0) {
            withOomScoreAdj(Math.toIntExact(spec.getOomScoreAdj()));
        }
    }

    private static Map<String, String> map(List<Label> labels) {
        return labels.stream().collect(
                Collectors.toMap(Label::getKey, Label::getValue, (_, later) -> later, LinkedHashMap::new));
    }
}
