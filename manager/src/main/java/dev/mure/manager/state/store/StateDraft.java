package dev.mure.manager.state.store;

import com.google.protobuf.Message;
import com.google.protobuf.Timestamp;
import dev.mure.v1.Cluster;
import dev.mure.v1.Event;
import dev.mure.v1.NamedObject;
import dev.mure.v1.NoOpRecord;
import dev.mure.v1.Node;
import dev.mure.v1.RequestRecord;
import dev.mure.v1.Revision;
import dev.mure.v1.Rollout;
import dev.mure.v1.Service;
import dev.mure.v1.SnapshotHeader;
import dev.mure.v1.SnapshotRecord;
import dev.mure.v1.Task;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;
import org.pcollections.TreePMap;

/**
 * A mutable builder for the next state. Holds the same immutable tables, replaces them on every change, and records the
 * delta. Not thread-safe.
 *
 * <p>The tables get each object as {@link StoredData} converts it, but the getters return its original.
 */
final class StateDraft {

    private long index;
    private long clockMillis;
    private Timestamp wallTime;
    private Optional<Cluster> cluster;
    private TreePMap<String, Node> nodes;
    private ServiceTable services;
    private RevisionTable revisions;
    private TreePMap<String, Rollout> rollouts;
    private TaskTable tasks;
    private TreePMap<String, SlotIndex> slots;
    private RequestTable requests;
    private NoOpTable noOps;
    private ObjectTable objects;
    private EventTable events;
    private Originals originals;
    private long sizeBytes;
    private final int levelCeiling;
    private final StateDelta.Builder delta = new StateDelta.Builder();

    /** Creates a draft based on a state. */
    StateDraft(ClusterState base) {
        index = base.index();
        clockMillis = base.clockMillis();
        wallTime = base.wallTime();
        cluster = base.cluster();
        nodes = base.nodeTable();
        services = base.serviceTable();
        revisions = base.revisionTable();
        rollouts = base.rolloutTable();
        tasks = base.taskTable();
        slots = base.slotTable();
        requests = base.requestTable();
        noOps = base.noOpTable();
        objects = base.objectTable();
        events = base.eventTable();
        originals = base.originals();
        sizeBytes = base.sizeBytes();
        levelCeiling = base.levelCeiling();
    }

    /** Creates a draft from a snapshot header, without any objects. */
    StateDraft(SnapshotHeader header) {
        this(ClusterState.empty());
        index = header.getSequence();
        clockMillis = header.getClockMillis();
        wallTime = header.getWallTime();
        requests = RequestTable.emptyWithHorizon(header.getRequestHorizon());
    }

    /** Returns the draft's current state. */
    ClusterState build() {
        return new ClusterState(index, clockMillis, wallTime, cluster, nodes, services, revisions, rollouts, tasks,
                slots, requests, noOps, objects, events, originals, sizeBytes, levelCeiling);
    }

    /** Returns the changes since the draft was created. */
    StateDelta delta() {
        return delta.build();
    }

    /**
     * Starts the next transaction.
     *
     * @param proposedClockMillis the transaction's state time, unless the clock is already later
     */
    void advance(long proposedClockMillis, Timestamp proposedWallTime) {
        index++;
        clockMillis = Math.max(clockMillis, proposedClockMillis);
        wallTime = proposedWallTime;
    }

    long index() {
        return index;
    }

    long clockMillis() {
        return clockMillis;
    }

    Timestamp wallTime() {
        return wallTime;
    }

    Optional<Cluster> cluster() {
        return cluster;
    }

    Optional<Node> node(String id) {
        return convertedNode(id).map(originals::of);
    }

    private Optional<Node> convertedNode(String id) {
        return Optional.ofNullable(nodes.get(id));
    }

    Optional<Service> service(String id) {
        return services.find(id).map(originals::of);
    }

    boolean isServiceNameTaken(String name) {
        return services.findByName(name).isPresent();
    }

    Optional<Revision> revision(String serviceId, long number) {
        return revisions.find(serviceId, number).map(originals::of);
    }

    Optional<Rollout> rollout(String serviceId) {
        return Optional.ofNullable(rollouts.get(serviceId)).map(originals::of);
    }

    Optional<Task> task(String id) {
        return tasks.find(id).map(originals::of);
    }

    Optional<RequestRecord> request(String id) {
        return requests.find(id);
    }

    /** Converts an object that is being stored, and retains its original if they differ. */
    private <T extends Message> T convert(T original, UnaryOperator<T> conversion) {
        T converted = conversion.apply(original);
        if (converted.equals(original)) {
            originals = originals.minus(original);
            return original;
        }
        originals = originals.plus(original);
        return converted;
    }

    private void forgetOriginal(Message removed) {
        originals = originals.minus(removed);
    }

    void putCluster(Cluster value) {
        cluster = Optional.of(value);
        delta.markCluster();
    }

    /**
     * Updates the cluster's settled routes. The delta lists the tasks that wait for them rather than the cluster, which
     * would affect everything.
     */
    void settleRoutes(Cluster value) {
        cluster = Optional.of(value);
        tasks.leavingTasks().forEach(task -> delta.markTask(task.getId(), task.getServiceId()));
    }

    void putNode(Node node) {
        sizeBytes += RecordSizes.of(node) - node(node.getId()).map(RecordSizes::of).orElse(0L);
        replaceNodes(nodes.plus(node.getId(), convert(node, StoredData::node)), node.getId());
    }

    void removeNode(String id) {
        sizeBytes -= node(id).map(RecordSizes::of).orElse(0L);
        node(id).ifPresent(this::forgetOriginal);
        replaceNodes(nodes.minus(id), id);
    }

    private void replaceNodes(TreePMap<String, Node> next, String id) {
        boolean allowedSteadySlots = SlotIndex.allowsSteadySlots(convertedNode(id));
        nodes = next;
        if (SlotIndex.allowsSteadySlots(convertedNode(id)) != allowedSteadySlots) {
            tasks.onNode(id).stream().filter(TaskStates::isRunning).forEach(this::indexSlotOf);
        }
        delta.markNode(id);
    }

    void putService(Service service) {
        sizeBytes += RecordSizes.of(service) - service(service.getId()).map(RecordSizes::of).orElse(0L);
        services = services.plus(convert(service, StoredData::service));
        delta.markService(service.getId());
    }

    void removeService(String id) {
        sizeBytes -= service(id).map(RecordSizes::of).orElse(0L);
        service(id).ifPresent(this::forgetOriginal);
        services = services.minus(id);
        delta.markService(id);
    }

    void putRevision(Revision revision) {
        sizeBytes += RecordSizes.of(revision)
                - revision(revision.getServiceId(), revision.getNumber()).map(RecordSizes::of).orElse(0L);
        replaceRevisions(revisions.plus(convert(revision, StoredData::revision)), revision.getServiceId(),
                revision.getNumber());
    }

    void removeRevision(String serviceId, long number) {
        sizeBytes -= revision(serviceId, number).map(RecordSizes::of).orElse(0L);
        revision(serviceId, number).ifPresent(this::forgetOriginal);
        replaceRevisions(revisions.minus(serviceId, number), serviceId, number);
    }

    /** A revision's demand never changes in practice, but the node loads must stay correct whatever is applied. */
    private void replaceRevisions(RevisionTable next, String serviceId, long number) {
        ResourceDemand before = revisions.demand(serviceId, number);
        ResourceDemand after = next.demand(serviceId, number);
        revisions = next;
        if (!before.equals(after)) {
            tasks = tasks.replaceDemand(serviceId, number, before, after);
        }
        delta.markService(serviceId);
    }

    void putRollout(Rollout rollout) {
        sizeBytes += RecordSizes.of(rollout) - rollout(rollout.getServiceId()).map(RecordSizes::of).orElse(0L);
        rollouts = rollouts.plus(rollout.getServiceId(), convert(rollout, StoredData::rollout));
        delta.markService(rollout.getServiceId());
    }

    void removeRollout(String serviceId) {
        sizeBytes -= rollout(serviceId).map(RecordSizes::of).orElse(0L);
        rollout(serviceId).ifPresent(this::forgetOriginal);
        rollouts = rollouts.minus(serviceId);
        delta.markService(serviceId);
    }

    /** Adds a task that does not exist yet. */
    void addTask(Task task) {
        sizeBytes += RecordSizes.of(task);
        tasks = tasks.plus(convert(task, StoredData::task), this::demandOf);
        indexSlotOf(task);
        delta.markTask(task.getId(), task.getServiceId());
    }

    /** Adds all tasks of a snapshot in bulk. The draft must have no tasks yet, but must have their revisions and nodes. */
    void addTasks(Collection<Task> all) {
        sizeBytes += all.stream().mapToLong(RecordSizes::of).sum();
        tasks = TaskTable.of(all.stream().map(task -> convert(task, StoredData::task)).toList(), this::demandOf);
        for (String serviceId : tasks.byService().sets().keySet()) {
            slots = slots.plus(serviceId, SlotIndex.of(tasks.ofService(serviceId), this::convertedNode));
        }
    }

    /** Replaces an existing task with its next version, which has the same id, service, slot and creation version. */
    void replaceTask(Task before, Task after) {
        sizeBytes += RecordSizes.of(after) - RecordSizes.of(before);
        Task replaced = tasks.find(before.getId()).orElseThrow();
        Task converted = convert(after, StoredData::task);
        tasks = tasks.replace(replaced, converted, this::demandOf);
        if (!SlotIndex.isUnaffected(replaced, converted)) {
            indexSlotOf(after);
        }
        delta.markTask(after.getId(), after.getServiceId());
    }

    void removeTask(Task task) {
        sizeBytes -= RecordSizes.of(task);
        forgetOriginal(task);
        tasks = tasks.minus(task, this::demandOf);
        indexSlotOf(task);
        delta.markTaskRemoved(task.getId(), task.getNodeId(), task.getServiceId());
    }

    private void indexSlotOf(Task task) {
        String serviceId = task.getServiceId();
        SlotIndex next = slots.getOrDefault(serviceId, SlotIndex.EMPTY)
                .with(task.getSlot(), tasks.ofSlot(serviceId, task.getSlot()), this::convertedNode);
        slots = next.isEmpty() ? slots.minus(serviceId) : slots.plus(serviceId, next);
    }

    private ResourceDemand demandOf(Task task) {
        return revisions.demand(task.getServiceId(), task.getRevision());
    }

    Optional<NamedObject> object(String id) {
        return objects.find(id).map(originals::of);
    }

    Optional<NamedObject> objectNamed(NamedObject.KindCase kind, String name) {
        return objects.findByName(kind, name).map(originals::of);
    }

    void putObject(NamedObject object) {
        sizeBytes += RecordSizes.of(object) - object(object.getId()).map(RecordSizes::of).orElse(0L);
        objects = objects.plus(convert(object, StoredData::object));
        delta.markObject(object.getId());
    }

    void removeObject(String id) {
        sizeBytes -= object(id).map(RecordSizes::of).orElse(0L);
        object(id).ifPresent(this::forgetOriginal);
        objects = objects.minus(id);
        delta.markObject(id);
    }

    /** Adds the transaction's events, and evicts the oldest beyond the maximum count or age (in state time). */
    void addEvents(List<Event> newEvents, int maxCount, long maxAgeMillis) {
        List<Event> stamped = newEvents.stream()
                .map(event -> event.toBuilder().setIndex(index).setClockMillis(clockMillis).setAt(wallTime).build())
                .toList();
        events = events.plus(index, stamped).pruned(maxCount, clockMillis - maxAgeMillis);
        delta.markEvents();
    }

    void clearEvents() {
        events = events.pruned(0, 0);
    }

    void restoreEvents(SnapshotRecord restored) {
        events = EventTable.of(restored.getEventsList(), StoredData.eventHorizon(restored));
    }

    void putRequest(RequestRecord request) {
        requests = requests.plus(request);
    }

    void putNoOp(NoOpRecord record) {
        noOps = noOps.plus(record);
    }

    void clearNoOps() {
        noOps = NoOpTable.EMPTY;
    }

    /** Evicts request ids beyond the maximum count or age (in state time) from both tables. */
    void expireRequests(int maxCount, long maxAgeMillis) {
        requests = requests.pruned(maxCount, clockMillis - maxAgeMillis);
        noOps = noOps.pruned(maxCount, clockMillis - maxAgeMillis);
    }
}
