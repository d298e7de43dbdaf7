package dev.mure.agent.runtime.process;

import dev.mure.agent.runtime.ContainerRequest;
import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.runtime.NodeScope;
import dev.mure.agent.runtime.PathCalls;
import dev.mure.v1.ContainerSpec;
import dev.mure.v1.IngressPort;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.function.IntSupplier;
import java.util.regex.Pattern;

/**
 * The launch configuration of a task, fixed when the task is prepared and stored in its directory.
 *
 * @param command the program and its arguments; not empty
 * @param environment the complete environment; nothing is inherited from the agent
 * @param directory the absolute working directory
 * @param stopSignal a name without `SIG`, or a number
 * @param health the task's health check
 * @param ports the host ports that the spec declares
 * @param endpoints the host ports for connections that the cluster proxies, by target port
 * @param limits the command prefix that applies the task's limits; see {@link KernelLimits}
 */
record ProcessPlan(String clusterId, String nodeId, String taskId, String serviceName, long revision, int slot,
        String image,
        List<String> command, Map<String, String> environment, String directory, String stopSignal,
        HealthCheck health, List<DirectPort> ports, Map<Integer, Integer> endpoints,
        List<String> limits, String serviceId) {

    static final String NODE_ID_VARIABLE = "MURE_NODE_ID";
    static final String TASK_DIRECTORY_VARIABLE = "MURE_TASK_DIR";

    private static final Pattern SIGNAL = Pattern.compile("(?:SIG)?([A-Z][A-Z0-9+-]{1,10}|[1-9][0-9]?)");

    /** Completes a stored plan, in which the last five components may be absent. */
    ProcessPlan {
        health = Objects.requireNonNullElse(health, HealthCheck.NONE);
        ports = Objects.requireNonNullElse(ports, List.of());
        endpoints = Objects.requireNonNullElse(endpoints, Map.of());
        limits = Objects.requireNonNullElse(limits, List.of());
        serviceId = Objects.requireNonNullElse(serviceId, "");
    }

    /**
     * @param freePort supplies an unused port
     */
    static ProcessPlan of(NodeScope scope, ContainerRequest request, ImageConfig image, Path taskDirectory,
            IntSupplier freePort) throws ContainerRuntimeException {
        ContainerSpec spec = request.spec();
        if (!spec.getUser().isEmpty() && !spec.getUser().equals(System.getProperty("user.name"))) {
            throw new ContainerRuntimeException(ContainerRuntimeException.Kind.APPLICATION, "user " + spec.getUser()
                    + ": the process runtime runs tasks as the agent's own user, " + System.getProperty("user.name"));
        }
        Map<String, String> userEnv = new LinkedHashMap<>();
        putAll(userEnv, spec.getEnvList());
        // Skip ports without a published number: the agent cannot find out which port the process chose.
        List<DirectPort> direct = request.task().getPortsList().stream().filter(port -> port.getPublishedPort() != 0)
                .map(DirectPort::of)
                .toList();
        // Domains and probes use a port that is published in host mode as it is.
        EndpointPorts endpoints = EndpointPorts.choose(request.endpointPorts().stream()
                .filter(port -> port.getPublishedPort() != 0
                        || direct.stream().noneMatch(own -> own.target() == port.getTargetPort()))
                .map(IngressPort::getTargetPort).distinct().toList(), userEnv, freePort);
        return new ProcessPlan(scope.clusterId(), scope.nodeId(), request.taskId(), request.serviceName(),
                request.revision(), request.slot(), spec.getImage(), command(spec, image),
                environment(scope, request, image, taskDirectory, endpoints.variables()), directory(spec, image),
                stopSignal(spec, image),
                HealthCheck.of(spec.getHealth(), image.healthcheck()), direct, endpoints.own(), List.of(),
                request.serviceId());
    }

    /** Returns a copy with additional environment variables. */
    ProcessPlan withVariables(Map<String, String> variables) {
        if (variables.isEmpty()) {
            return this;
        }
        Map<String, String> merged = new LinkedHashMap<>(environment);
        merged.putAll(variables);
        return new ProcessPlan(clusterId, nodeId, taskId, serviceName, revision, slot, image, command, merged,
                directory,
                stopSignal, health, ports, endpoints, limits, serviceId);
    }

    /** Returns a copy with the command prefix that applies limits. */
    ProcessPlan withLimits(List<String> argv) {
        return new ProcessPlan(clusterId, nodeId, taskId, serviceName, revision, slot, image, command, environment,
                directory, stopSignal, health, ports, endpoints, argv, serviceId);
    }

    /**
     * Returns a placeholder for a task whose plan is lost. Such a task cannot be started, but its processes can be
     * stopped.
     */
    static ProcessPlan lost(String taskId) {
        return new ProcessPlan("", "", taskId, "", 0, 0, "", List.of(), Map.of(), "", "TERM", HealthCheck.NONE,
                List.of(), Map.of(), List.of(), "");
    }

    boolean isLost() {
        return command.isEmpty();
    }

    /**
     * Returns true if the task belongs to the node. A task with a lost plan always does, because only one node at a
     * time uses a tasks directory.
     */
    boolean belongsTo(NodeScope scope) {
        return isLost() || scope.equals(new NodeScope(clusterId, nodeId));
    }

    Path workingDirectory() {
        return Path.of(directory);
    }

    /**
     * Resolves the executable of a command, using the task's own PATH.
     *
     * @throws ContainerRuntimeException APPLICATION, with the message of a container engine, if there is no such
     *     executable
     */
    Path resolveExecutable(List<String> argv) throws ContainerRuntimeException, InterruptedException {
        String name = argv.getFirst();
        // The name leads to different paths in each task.
        return PathCalls.run(name + " of " + taskId, Duration.ofMinutes(1), () -> findExecutable(name))
                .orElseThrow(() -> new ContainerRuntimeException(ContainerRuntimeException.Kind.INFRASTRUCTURE,
                        "exec: \"" + name + "\": the file system does not respond"));
    }

    private Path findExecutable(String name) throws ContainerRuntimeException {
        if (!Files.isDirectory(workingDirectory())) {
            throw applicationError("chdir to cwd (\"" + directory + "\"): no such directory");
        }
        if (name.contains("/")) {
            Path file = workingDirectory().resolve(name);
            if (!Files.exists(file)) {
                throw applicationError("exec: \"" + name + "\": stat " + name + ": no such file or directory");
            }
            if (!isExecutable(file)) {
                throw applicationError("exec: \"" + name + "\": permission denied");
            }
            return file;
        }
        for (String directory : environment.getOrDefault("PATH", "").split(":", -1)) {
            Path file = workingDirectory().resolve(directory).resolve(name);
            if (isExecutable(file)) {
                return file;
            }
        }
        throw applicationError("exec: \"" + name + "\": executable file not found in $PATH");
    }

    private static boolean isExecutable(Path file) {
        return Files.isRegularFile(file) && Files.isExecutable(file);
    }

    /** The reasons are worded like Docker's, so that they are classified like the engine's errors. */
    private static ContainerRuntimeException applicationError(String reason) {
        return new ContainerRuntimeException(ContainerRuntimeException.Kind.APPLICATION, reason);
    }

    /**
     * As in Docker, the spec's command replaces both entrypoint and cmd, while the spec's arguments replace only cmd.
     */
    private static List<String> command(ContainerSpec spec, ImageConfig image) throws ContainerRuntimeException {
        List<String> command = new ArrayList<>();
        if (spec.getCommandCount() > 0) {
            command.addAll(spec.getCommandList());
            command.addAll(spec.getArgsList());
        } else {
            command.addAll(image.entrypoint());
            command.addAll(spec.getArgsCount() > 0 ? spec.getArgsList() : image.cmd());
        }
        if (command.isEmpty() || command.getFirst().isEmpty()) {
            throw new ContainerRuntimeException(ContainerRuntimeException.Kind.APPLICATION, "No command specified");
        }
        return List.copyOf(command);
    }

    private static Map<String, String> environment(NodeScope scope, ContainerRequest request, ImageConfig image,
            Path taskDirectory, Map<String, String> ports) {
        Map<String, String> environment = new LinkedHashMap<>();
        environment.put("PATH", SystemPrograms.PATH);
        environment.put("HOME", taskDirectory.toString());
        if (!request.spec().getHostname().isEmpty()) {
            environment.put("HOSTNAME", request.spec().getHostname());
        }
        environment.put(NODE_ID_VARIABLE, scope.nodeId());
        environment.put("MURE_SERVICE_NAME", request.serviceName());
        environment.put(TASK_DIRECTORY_VARIABLE, taskDirectory.toString());
        environment.put("MURE_TASK_SLOT", Integer.toString(request.slot()));
        putAll(environment, image.env());
        environment.putAll(ports);
        putAll(environment, request.spec().getEnvList());
        // Set last so that it cannot be overridden: it identifies the leftover processes of a killed shim.
        environment.put(ProcFiles.TASK_ID_VARIABLE, request.taskId());
        return environment;
    }

    private static void putAll(Map<String, String> environment, List<String> assignments) {
        for (String assignment : assignments) {
            int equals = assignment.indexOf('=');
            if (equals > 0) {
                environment.put(assignment.substring(0, equals), assignment.substring(equals + 1));
            } else if (equals < 0) {
                environment.remove(assignment); // As in Docker, a name alone unsets the variable.
            }
        }
    }

    private static String directory(ContainerSpec spec, ImageConfig image) {
        String configured = spec.getDir().isEmpty() ? image.workingDir() : spec.getDir();
        return image.directory().resolve(configured).normalize().toString();
    }

    private static String stopSignal(ContainerSpec spec, ImageConfig image) throws ContainerRuntimeException {
        String configured = spec.getStopSignal().isEmpty() ? image.stopSignal() : spec.getStopSignal();
        if (configured.isEmpty()) {
            return "TERM";
        }
        var matcher = SIGNAL.matcher(configured.toUpperCase(Locale.ROOT));
        if (!matcher.matches()) {
            throw new ContainerRuntimeException(ContainerRuntimeException.Kind.APPLICATION,
                    "Invalid signal: " + configured);
        }
        return matcher.group(1);
    }
}
