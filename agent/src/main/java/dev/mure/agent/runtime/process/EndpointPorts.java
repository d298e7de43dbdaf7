package dev.mure.agent.runtime.process;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.IntSupplier;
import java.util.regex.Pattern;

/**
 * Maps the target ports of a plain process to the host ports on which it listens. Several replicas run on one node, so
 * each needs its own ports. The process reads them from {@code PORT}; if there are several, from {@code PORT_<target>},
 * with {@code PORT} set to the first.
 *
 * @param own the host ports, by target port
 * @param variables the environment variables that give the ports to the process
 */
record EndpointPorts(Map<Integer, Integer> own, Map<String, String> variables) {

    private static final String VARIABLE = "PORT";
    private static final Pattern NUMBER = Pattern.compile("[0-9]{1,5}");

    /**
     * Chooses the host ports.
     *
     * @param userEnv the environment from the spec; a port variable that is set there takes precedence and determines
     *     the port
     * @param freePort supplies an unused port
     */
    static EndpointPorts choose(List<Integer> targets, Map<String, String> userEnv, IntSupplier freePort) {
        Map<Integer, Integer> own = new LinkedHashMap<>();
        Map<String, String> variables = new LinkedHashMap<>();
        for (int target : targets) {
            List<String> names = new ArrayList<>();
            if (own.isEmpty()) {
                names.add(VARIABLE);
            }
            if (targets.size() > 1) {
                names.add(VARIABLE + "_" + target);
            }
            int port = names.reversed().stream()
                    .flatMap(name -> parsePort(userEnv.getOrDefault(name, "")).stream())
                    .findFirst()
                    .orElseGet(freePort::getAsInt);
            own.put(target, port);
            names.forEach(name -> variables.put(name, Integer.toString(port)));
        }
        variables.keySet().removeAll(userEnv.keySet());
        return new EndpointPorts(own, variables);
    }

    private static Optional<Integer> parsePort(String text) {
        return Optional.of(text).filter(NUMBER.asMatchPredicate()).map(Integer::valueOf)
                .filter(port -> port > 0 && port <= 0xFFFF);
    }
}
