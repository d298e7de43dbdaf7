package dev.mure.manager.api.docker;

import com.google.common.collect.Lists;
import dev.mure.docker.DockerText;
import dev.mure.docker.SpecDocument;
import dev.mure.node.RandomId;
import dev.mure.node.template.JsonTreeWriter.Serialized;
import dev.mure.node.template.TemplateObject;
import dev.mure.spec.SpecLimits;
import dev.mure.v1.Consistency;
import dev.mure.v1.ControlGrpc;
import dev.mure.v1.ListServicesRequest;
import dev.mure.v1.ListServicesResponse;
import dev.mure.v1.ListTasksRequest;
import dev.mure.v1.ListTasksResponse;
import dev.mure.v1.NamedObject;
import dev.mure.v1.NetworkAddress;
import dev.mure.v1.NetworkView;
import dev.mure.v1.PortConfig;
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
import java.util.stream.Stream;

/**
 * The task endpoints, used by {@code docker service ps}, {@code docker node ps} and clients that wait for a service.
 */
final class TaskEndpoints {

    private final LongPoll longPoll = new LongPoll();
    private final RenderedSpecs specs;

    TaskEndpoints(RenderedSpecs specs) {
        this.specs = specs;
    }

    void addTo(DockerRouter router) {
        router.add("GET", "tasks", this::list).add("GET", "tasks/*", this::inspect);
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

    private DockerResponse.Document list(DockerRequest request, ListFilters filters, Consistency consistency)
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
        DockerList.Renderer<ListTasksResponse> renderer = (page, documents) -> render(request, consistency,
                page.getTasksList().stream()
                        .filter(task -> filters.matches("service", value -> belongsTo(task, value))
                                && filters.matches("runtime", "container"::equals)
                                && filters.matches("_up-to-date", value -> value.equals("true") == task.getUpToDate()))
                        .toList(),
                documents::add);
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

    private DockerResponse inspect(DockerRequest request) throws DockerApiException {
        List<Object> documents = new ArrayList<>();
        render(request, Consistency.CONSISTENCY_LINEARIZABLE, List.of(find(request)), documents::add);
        return DockerResponse.json(documents.getFirst());
    }

    private void render(DockerRequest request, Consistency consistency, List<TaskView> tasks,
            Consumer<Object> documents) throws DockerApiException {
        Attachments attachments =
                new Attachments(tasks.stream().allMatch(task -> task.getTask().getAddressesCount() == 0)
                        ? List.of()
                        : NetworkEndpoints.listAll(request));
        Map<String, ServiceView> services = servicesById(request, consistency,
                tasks.stream().map(TaskView::getTask).filter(IngressAddresses::mayAddress));
        IngressAddresses ingress = IngressAddresses.of(request, services.values());
        // Thousands of tasks may share a revision.
        Map<RevisionId, Serialized> revisions = new HashMap<>();
        for (TaskView view : tasks) {
            Task task = view.getTask();
            TemplateObject document = document(view, revisions.computeIfAbsent(
                    new RevisionId(task.getServiceId(), task.getRevision()), _ -> specs.ofTask(view)), attachments);
            ServiceView service = services.get(task.getServiceId());
            documents.accept(service == null ? document : ingress.addTo(document, task, service));
        }
    }

    private record RevisionId(String serviceId, long number) {}

    /** Reads the services of some tasks. Removed services are absent. */
    private static Map<String, ServiceView> servicesById(DockerRequest request, Consistency consistency,
            Stream<Task> tasks) throws DockerApiException {
        // An empty id, that of a task without a service, would match all services.
        List<String> ids = tasks.map(Task::getServiceId).filter(id -> !id.isEmpty()).distinct().toList();
        Map<String, ServiceView> byId = new HashMap<>();
        for (List<String> some : Lists.partition(ids, SpecLimits.ELEMENTS)) {
            request.list(ControlGrpc.getListServicesMethod(),
                    ListServicesRequest.newBuilder().setConsistency(consistency).addAllIds(some).build())
                    .readAll(ListServicesResponse::getServicesList)
                    .forEach(service -> byId.put(service.getId(), service));
        }
        return byId;
    }

    private static TemplateObject document(TaskView view, Serialized spec, Attachments attachments) {
        Task task = view.getTask();
        boolean job = view.getJobRun() != 0;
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
            document.put("JobIteration", new TemplateObject().put("Index", view.getJobRun()));
        }
        if (task.getAddressesCount() > 0) {
            document.put("NetworksAttachments", task.getAddressesList()
                    .stream()
                    .flatMap(address -> attachments.of(address).stream())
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

    /** Renders the network attachments of tasks, and each network in them only once. */
    private static final class Attachments {

        private final Map<String, NamedObject> networks = new HashMap<>();
        private final Map<String, Serialized> rendered = new HashMap<>();

        Attachments(List<NetworkView> views) {
            views.forEach(view -> networks.put(view.getNetwork().getId(), view.getNetwork()));
        }

        Optional<TemplateObject> of(NetworkAddress address) {
            return Optional.ofNullable(networks.get(address.getNetworkId())).map(network -> {
                String subnet = network.getNetwork().getSubnet();
                return new TemplateObject()
                        .put("Network", rendered.computeIfAbsent(network.getId(),
                                _ -> Serialized.of(NetworkEndpoints.attachmentDocument(network))))
                        .put("Addresses", List.of(address.getAddress() + subnet.substring(subnet.indexOf('/'))));
            });
        }
    }
}
