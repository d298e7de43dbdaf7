package dev.mure.manager.api.docker;

import com.google.common.collect.Iterables;
import com.google.common.collect.Sets;
import dev.mure.docker.DockerText;
import dev.mure.docker.SpecDocument;
import dev.mure.docker.SpecJson;
import dev.mure.node.RandomId;
import dev.mure.node.template.TemplateObject;
import dev.mure.spec.SpecLimits;
import dev.mure.v1.Consistency;
import dev.mure.v1.ControlGrpc;
import dev.mure.v1.ListServicesRequest;
import dev.mure.v1.ListServicesResponse;
import dev.mure.v1.ListTasksRequest;
import dev.mure.v1.ListTasksResponse;
import dev.mure.v1.NetworkAddress;
import dev.mure.v1.NetworkView;
import dev.mure.v1.PortConfig;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.ServiceView;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import dev.mure.v1.TaskStatus;
import dev.mure.v1.TaskView;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The task endpoints, used by {@code docker service ps}, {@code docker node ps} and clients that wait for a service.
 */
final class TaskEndpoints {

    private final LongPoll longPoll = new LongPoll();

    void addTo(DockerRouter router) {
        router.add("GET", "tasks", this::list).add("GET", "tasks/*", TaskEndpoints::inspect);
    }

    private DockerResponse list(DockerRequest request) throws DockerApiException {
        ListFilters filters =
                request.filters("id", "name", "label", "service", "node", "desired-state", "runtime", "_up-to-date");
        for (String state : filters.of("desired-state")) {
            if (parseStates(state).isEmpty()) {
                throw new DockerApiException(400, "Invalid desired-state filter: '" + state + "'");
            }
        }
        List<String> services = filters.of("service");
        boolean polling = !filters.of("_up-to-date").isEmpty() && services.size() == 1;
        if (polling) {
            return longPoll.respond(request, services.getFirst(), consistency -> list(request, filters, consistency));
        }
        DockerResponse.Document response = list(request, filters, Consistency.CONSISTENCY_LINEARIZABLE);
        // Throttle 'docker stack rm --detach=false', which polls for the remaining tasks this way without any delay.
        if (filters.values().keySet().equals(Set.of("label"))
                && request.pollState().recordAndCheckUnchanged(response)) {
            request.reservation().settle(response.body().size());
            DockerRequest.pause();
        }
        return response;
    }

    private static DockerResponse.Document list(DockerRequest request, ListFilters filters, Consistency consistency)
            throws DockerApiException {
        ListTasksRequest.Builder requested = ListTasksRequest.newBuilder()
                .setConsistency(consistency)
                .addAllIds(filters.of("id"))
                .addAllNames(filters.of("name"))
                .addAllNodes(filters.of("node"))
                .addAllLabels(filters.labels("label"))
                .setWithSpec(true)
                .setForDocker(true);
        filters.of("desired-state").forEach(state -> requested.addAllDesiredStates(parseStates(state)));
        DockerList.Renderer<ListTasksResponse> renderer = (page, documents) -> {
            TaskServices services = TaskServices.of(request, page.getTasksList(), consistency);
            render(request, services, page.getTasksList().stream()
                    .filter(task -> filters.matches("service", value -> belongsTo(task, value))
                            && filters.matches("runtime", "container"::equals)
                            && filters.matches("_up-to-date", value -> value.equals("true") == task.getUpToDate()))
                    .toList(), documents::add);
        };
        // If all services are given by id, list only their tasks. A removed service can still have tasks but is not
        // found itself, so that case falls back to the unfiltered list.
        List<String> services = filters.of("service");
        if (!services.isEmpty() && services.stream().allMatch(RandomId::isId)) {
            try {
                return request
                        .list(ControlGrpc.getListTasksMethod(), requested.clone().addAllServices(services).build())
                        .render(renderer);
            } catch (DockerApiException e) {
                if (e.status() != 404) {
                    throw e;
                }
            }
        }
        return request.list(ControlGrpc.getListTasksMethod(), requested.build()).render(renderer);
    }

    private static boolean belongsTo(TaskView task, String service) {
        String id = task.getTask().getServiceId();
        return service.equals(task.getServiceName()) || (!service.isEmpty() && id.startsWith(service));
    }

    private static List<TaskState> parseStates(String value) {
        return List.of(TaskState.values())
                .stream()
                .filter(state -> state != TaskState.UNRECOGNIZED && DockerText.of(state).equalsIgnoreCase(value))
                .toList();
    }

    static TaskView find(DockerRequest request) throws DockerApiException {
        List<TaskView> found = request.list(ControlGrpc.getListTasksMethod(),
                ListTasksRequest.newBuilder().addIds(request.id()).setWithSpec(true).setForDocker(true).build())
                .readAll(ListTasksResponse::getTasksList);
        if (found.size() != 1) {
            throw found.isEmpty()
                    ? new DockerApiException(404, "task " + request.id() + " not found")
                    : new DockerApiException(400,
                            "task " + request.id() + " is ambiguous (" + found.size() + " matches found)");
        }
        return found.getFirst();
    }

    private static DockerResponse inspect(DockerRequest request) throws DockerApiException {
        List<TaskView> found = List.of(find(request));
        List<Object> documents = new ArrayList<>();
        render(request, TaskServices.of(request, found, Consistency.CONSISTENCY_LINEARIZABLE), found, documents::add);
        return DockerResponse.json(documents.getFirst());
    }

    private static void render(DockerRequest request, TaskServices services, List<TaskView> tasks,
            Consumer<Object> documents) throws DockerApiException {
        List<NetworkView> networks = tasks.stream().allMatch(task -> task.getTask().getAddressesCount() == 0)
                ? List.of()
                : NetworkEndpoints.listAll(request);
        IngressAddresses ingress =
                IngressAddresses.of(request, tasks.stream().flatMap(task -> services.find(task).stream()).toList());
        // Thousands of tasks may share a revision.
        Map<RevisionId, Map<String, @Nullable Object>> specs = new HashMap<>();
        for (TaskView task : tasks) {
            Map<String, @Nullable Object> spec = specs.computeIfAbsent(
                    new RevisionId(task.getTask().getServiceId(), task.getTask().getRevision()), _ -> sentSpec(task));
            TemplateObject document = document(task, spec, services.isJob(task), networks);
            documents.accept(services.find(task).map(service -> ingress.addTo(document, task.getTask(), service))
                    .orElse(document));
        }
    }

    private record RevisionId(String serviceId, long number) {}

    private static Map<String, @Nullable Object> sentSpec(TaskView task) {
        return SpecJson.of(ServiceSpec.newBuilder().setTask(task.getSpec()).build(), 0)
                .withSentFields(task.getSentFieldsList(), task.getImageDigest())
                .toTaskTree();
    }

    /** The services of a set of tasks, by id. Removed services are absent. */
    private record TaskServices(Map<String, ServiceView> byId) {

        static TaskServices of(DockerRequest request, List<TaskView> tasks, Consistency consistency)
                throws DockerApiException {
            Set<String> ids = tasks.stream().map(task -> task.getTask().getServiceId()).collect(Collectors.toSet());
            Map<String, ServiceView> byId = new HashMap<>();
            // An empty id, that of a task without a service, would match all services.
            for (List<String> some : Iterables.partition(Sets.filter(ids, id -> !id.isEmpty()), SpecLimits.ELEMENTS)) {
                request.list(ControlGrpc.getListServicesMethod(),
                        ListServicesRequest.newBuilder().setConsistency(consistency).addAllIds(some).build())
                        .readAll(ListServicesResponse::getServicesList)
                        .forEach(service -> byId.put(service.getId(), service));
            }
            return new TaskServices(byId);
        }

        boolean isJob(TaskView task) {
            return find(task).map(ServiceView::getSpec)
                    .filter(spec -> spec.hasReplicatedJob() || spec.hasGlobalJob())
                    .isPresent();
        }

        private Optional<ServiceView> find(TaskView task) {
            return Optional.ofNullable(byId.get(task.getTask().getServiceId()));
        }
    }

    private static TemplateObject document(TaskView view, Map<String, @Nullable Object> spec, boolean job,
            List<NetworkView> networks) {
        Task task = view.getTask();
        TemplateObject document = new TemplateObject()
                .put("ID", task.getId())
                .put("Version", new TemplateObject().put("Index", task.getMeta().getVersion()))
                .put("CreatedAt", DockerText.of(task.getMeta().getCreatedAt()))
                .put("UpdatedAt", DockerText.of(task.getMeta().getUpdatedAt()))
                .put("Labels", Map.of())
                .put("Spec", spec)
                .put("ServiceID", task.getServiceId());
        // Clients number a job's slots from 0, and name the tasks of global services by node.
        int slot = job ? task.getSlot() - 1 : task.getSlot();
        if (!view.getGlobal() && slot > 0) {
            document.put("Slot", slot);
        }
        // A global service's task is bound to its node before it is assigned.
        String nodeId = task.getNodeId().isEmpty() ? task.getOnlyNodeId() : task.getNodeId();
        if (!nodeId.isEmpty()) {
            document.put("NodeID", nodeId);
        }
        document.put("Status", status(view)).put("DesiredState", desiredState(task, job));
        if (job) {
            long run = view.getJobRun() == 0 ? task.getRevision() : view.getJobRun();
            document.put("JobIteration", new TemplateObject().put("Index", run));
        }
        if (task.getAddressesCount() > 0) {
            document.put("NetworksAttachments", task.getAddressesList()
                    .stream()
                    .flatMap(address -> attachment(address, networks).stream())
                    .map(Object.class::cast)
                    .toList());
        }
        return document.put("Volumes", null);
    }

    /** Returns the desired state as Docker reports it: a job's task is meant to run to completion. */
    private static String desiredState(Task task, boolean job) {
        TaskState requested = task.getDesired().getState();
        boolean runsToCompletion = requested == TaskState.TASK_STATE_RUNNING
                || task.getStatus().getState() == TaskState.TASK_STATE_COMPLETE;
        return DockerText.of(job && runsToCompletion ? TaskState.TASK_STATE_COMPLETE : requested);
    }

    private static TemplateObject status(TaskView view) {
        TaskStatus status = view.getTask().getStatus();
        TemplateObject document = new TemplateObject()
                .put("Timestamp", DockerText.of(status.getAt()))
                .put("State", DockerText.of(status.getState()))
                .put("Message", status.getMessage());
        String error = status.getError().isEmpty() ? view.getTrouble() : status.getError();
        if (!error.isEmpty()) {
            document.put("Err", error);
        }
        if (status.hasContainer()) {
            document.put("ContainerStatus", new TemplateObject()
                    .put("ContainerID", status.getContainer().getId())
                    .put("PID", status.getContainer().getPid())
                    .put("ExitCode", status.getContainer().getExitCode()));
        }
        List<Object> ports = new ArrayList<>();
        for (PortConfig port : status.getContainer().getPortsList()) {
            ports.add(SpecDocument.of(port));
        }
        return document.put("PortStatus",
                ports.isEmpty() ? new TemplateObject() : new TemplateObject().put("Ports", ports));
    }

    private static Optional<TemplateObject> attachment(NetworkAddress address, List<NetworkView> networks) {
        return networks.stream()
                .map(NetworkView::getNetwork)
                .filter(network -> network.getId().equals(address.getNetworkId()))
                .findFirst()
                .map(network -> {
                    String subnet = network.getNetwork().getSubnet();
                    return new TemplateObject()
                            .put("Network", NetworkEndpoints.attachmentDocument(network))
                            .put("Addresses", List.of(address.getAddress() + subnet.substring(subnet.indexOf('/'))));
                });
    }
}
