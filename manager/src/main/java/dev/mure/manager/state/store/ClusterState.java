package dev.mure.manager.state.store;

import com.google.protobuf.ByteString;
import com.google.protobuf.Timestamp;
import dev.mure.features.FeatureLevel;
import dev.mure.v1.CertificateRole;
import dev.mure.v1.Cluster;
import dev.mure.v1.Event;
import dev.mure.v1.ManagerRole;
import dev.mure.v1.NamedObject;
import dev.mure.v1.Node;
import dev.mure.v1.RequestRecord;
import dev.mure.v1.Revision;
import dev.mure.v1.Rollout;
import dev.mure.v1.Service;
import dev.mure.v1.SnapshotHeader;
import dev.mure.v1.SnapshotRecord;
import dev.mure.v1.Task;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.stream.Stream;
import org.pcollections.TreePMap;

/**
 * Everything the managers know, as one immutable value. A reader holds a reference and needs no lock; {@link Applier} makes the
 * next one. All iterations are in key order, so that every member sees the same order.
 */
public final class ClusterState {

    private static final int FIRST_FORMAT = 1;
    private static final int FORMAT_WITH_LEVEL = 2;
    private static final ClusterState EMPTY = new ClusterState(0, 0, Timestamp.getDefaultInstance(), Optional.empty(),
            TreePMap.empty(), ServiceTable.EMPTY, RevisionTable.EMPTY, TreePMap.empty(), TaskTable.EMPTY,
            RequestTable.after(0), ObjectTable.EMPTY, EventTable.EMPTY, FeatureLevel.OWN);

    private final long index;
    private final long clockMillis;
    private final Timestamp wallTime;
    private final Optional<Cluster> cluster;
    private final TreePMap<String, Node> nodes;
    private final ServiceTable services;
    private final RevisionTable revisions;
    private final TreePMap<String, Rollout> rollouts;
    private final TaskTable tasks;
    private final RequestTable requests;
    private final ObjectTable objects;
    private final EventTable events;
    /** Not replicated: lowered only on the copy that one decision sees. */
    private final int levelCeiling;

    ClusterState(long index, long clockMillis, Timestamp wallTime, Optional<Cluster> cluster,
            TreePMap<String, Node> nodes, ServiceTable services, RevisionTable revisions,
            TreePMap<String, Rollout> rollouts, TaskTable tasks, RequestTable requests, ObjectTable objects,
            EventTable events, int levelCeiling) {
        this.index = index;
        this.clockMillis = clockMillis;
        this.wallTime = wallTime;
        this.cluster = cluster;
        this.nodes = nodes;
        this.services = services;
        this.revisions = revisions;
        this.rollouts = rollouts;
        this.tasks = tasks;
        this.requests = requests;
        this.objects = objects;
        this.events = events;
        this.levelCeiling = levelCeiling;
    }

    /** The state before anything was applied: no cluster yet. */
    public static ClusterState empty() {
        return EMPTY;
    }

    /** The number of transactions applied: the state index that clients and agents see. */
    public long index() {
        return index;
    }

    /** The state clock of the last applied transaction, elapsed milliseconds since the cluster was made. */
    public long clockMillis() {
        return clockMillis;
    }

    /** Wall time of the last applied transaction, for display only. */
    public Timestamp wallTime() {
        return wallTime;
    }

    /** State index of the newest request id that was forgotten; 0 while none was. */
    public long requestHorizon() {
        return requests.horizon();
    }

    /** Absent only before the cluster was initialised. */
    public Optional<Cluster> cluster() {
        return cluster;
    }

    /** What entries of the log may hold: every manager knows it. */
    public int featureLevel() {
        return cluster.map(known -> FeatureLevel.of(known.getFeatureLevel())).orElse(FeatureLevel.FIRST);
    }

    /** Whether a decision may choose an optional feature of that level. */
    public boolean mayUseLevel(int level) {
        return level <= levelCeiling;
    }

    /** Returns this state for a decision that has to do without optional features above a level. */
    public ClusterState withLevelCeiling(int level) {
        return new ClusterState(index, clockMillis, wallTime, cluster, nodes, services, revisions, rollouts, tasks,
                requests, objects, events, level);
    }

    int levelCeiling() {
        return levelCeiling;
    }

    public Optional<Node> node(String id) {
        return Optional.ofNullable(nodes.get(id));
    }

    /** All nodes, by id. */
    public Collection<Node> nodes() {
        return nodes.values();
    }

    public Optional<Service> service(String id) {
        return services.find(id);
    }

    /** All services by id, those that are being removed included. */
    public Collection<Service> services() {
        return services.byId().values();
    }

    /** The service of that name, ignoring case; never one that was removed. */
    public Optional<Service> serviceByName(String name) {
        return services.named(name);
    }

    public Optional<Revision> revision(String serviceId, long number) {
        return revisions.find(serviceId, number);
    }

    /** The revision that the service's tasks should run. */
    public Optional<Revision> currentRevision(Service service) {
        return revision(service.getId(), service.getRevision());
    }

    /** The kept revisions of a service, by number. */
    public Collection<Revision> revisionsOf(String serviceId) {
        return revisions.of(serviceId).values();
    }

    public Optional<Rollout> rollout(String serviceId) {
        return Optional.ofNullable(rollouts.get(serviceId));
    }

    /** The newest rollout of each service that has one, by service id. */
    public Collection<Rollout> rollouts() {
        return rollouts.values();
    }

    public Optional<Task> task(String id) {
        return tasks.find(id);
    }

    /** All tasks, by id. */
    public Collection<Task> tasks() {
        return tasks.byId().values();
    }

    /** The tasks of a service, by slot, the oldest first. */
    public List<Task> tasksOfService(String serviceId) {
        return tasks.ofService(serviceId);
    }

    /** How many tasks a service has, old ones included. */
    public int countOfService(String serviceId) {
        return tasks.byService().get(serviceId).size();
    }

    /** The tasks of one slot, the oldest first. */
    public List<Task> tasksOfSlot(String serviceId, int slot) {
        return tasks.ofSlot(serviceId, slot);
    }

    /** Whether a node of that id was removed for good: whatever its certificate says, nobody has to do with it any more. */
    public boolean nodeRemoved(String id) {
        return !nodes.containsKey(id)
                && cluster().stream()
                        .flatMap(known -> known.getRemovedNodesList().stream())
                        .anyMatch(removed -> removed.getId().equals(id));
    }

    /**
     * Whether a key's certificate counts as a worker's, whatever it says. Once true it stays so as long as the certificate may be good,
     * so a member that lags behind can go by it: what comes later never takes it back.
     *
     * @param digest SHA-256 of the public key
     */
    public boolean keyRevoked(ByteString digest) {
        return cluster().stream()
                .flatMap(known -> known.getRevokedKeysList().stream())
                .anyMatch(revoked -> revoked.getKeyDigest().equals(digest));
    }

    /** Whether a node's next certificate is a worker's. */
    public boolean isWorker(String nodeId) {
        return node(nodeId).map(node -> node.getEnrolment().getRole())
                .filter(role -> role == CertificateRole.CERTIFICATE_ROLE_WORKER)
                .isPresent();
    }

    /** The tasks on a node, by id. */
    public List<Task> tasksOnNode(String nodeId) {
        return tasks.onNode(nodeId);
    }

    /** How many tasks are on a node, old ones included. */
    public int countOnNode(String nodeId) {
        return tasks.byNode().get(nodeId).size();
    }

    public boolean hasUnassignedTasks() {
        return !tasks.withoutNode().isEmpty();
    }

    /** The tasks that have no node and are still wanted, by id. */
    public List<Task> unassignedTasks() {
        return tasks.unassigned();
    }

    /** The tasks that no node passes connections on to any more because they are to stop, and that have not ended, by id. */
    public List<Task> leavingTasks() {
        return tasks.leavingTasks();
    }

    /** What the tasks on a node ask of it. */
    public NodeLoad loadOn(String nodeId) {
        return tasks.loads().on(nodeId);
    }

    /** How many live tasks a service has, by the node they are on; nodes without any are not named. */
    public SortedMap<String, Integer> liveTasksByNode(String serviceId) {
        return tasks.loads().liveOf(serviceId);
    }

    /** What a task asks of its node; nothing if its revision is not known. */
    public ResourceDemand demandOf(Task task) {
        return revisions.demand(task.getServiceId(), task.getRevision());
    }

    public Optional<NamedObject> object(String id) {
        return objects.find(id);
    }

    /** The object of that kind that has the name now. */
    public Optional<NamedObject> objectNamed(NamedObject.KindCase kind, String name) {
        return objects.named(kind, name);
    }

    /** The named objects of all kinds, by id. */
    public Collection<NamedObject> objects() {
        return objects.byId().values();
    }

    /** All objects of a kind by id, those that are superseded included. */
    public List<NamedObject> objects(NamedObject.KindCase kind) {
        return objects.ofKind(kind).toList();
    }

    /** Whether no named object differs. Mostly that is the same table, and costs one look. */
    public boolean hasObjectsOf(ClusterState other) {
        return objects.equals(other.objects);
    }

    /** Whether no node differs. Mostly that is the same table, and costs one look. */
    public boolean hasNodesOf(ClusterState other) {
        return nodes.equals(other.nodes);
    }

    /** Whether a service is untouched, with its revisions, its rollout and its tasks. Looks at no task, so it may say no in vain. */
    public boolean hasServiceOf(ClusterState other, String serviceId) {
        return tasks.sharesService(other.tasks, serviceId) && service(serviceId).equals(other.service(serviceId))
                && rollout(serviceId).equals(other.rollout(serviceId))
                && List.copyOf(revisionsOf(serviceId)).equals(List.copyOf(other.revisionsOf(serviceId)));
    }

    /** The kept events of each transaction after that state index that has any, by index. */
    public SortedMap<Long, List<Event>> eventsAfter(long index) {
        return events.byIndex().tailMap(index, false);
    }

    /** The managers that know no events. While there is one nobody keeps any: the others would have what it lacks. */
    public List<Node> managersWithoutEvents() {
        return nodes.values().stream().filter(node -> node.hasManager() && !knowsEvents(node.getManager())).toList();
    }

    static boolean knowsEvents(ManagerRole manager) {
        return FeatureLevel.of(manager.getFeatureLevel()) >= Applier.EVENTS_SINCE_LEVEL;
    }

    /** The answer that a client's request got, while it is kept. */
    public Optional<RequestRecord> request(String id) {
        return requests.find(id);
    }

    /** The objects of a snapshot, kind by kind and in key order. */
    public Stream<SnapshotRecord> records() {
        return Stream.of(
                cluster.stream().map(
                        value -> SnapshotRecord.newBuilder().setCluster(value).addAllEvents(events.all().toList())),
                nodes.values().stream().map(value -> SnapshotRecord.newBuilder().setNode(value)),
                services().stream().map(value -> SnapshotRecord.newBuilder().setService(value)),
                revisions.all().map(value -> SnapshotRecord.newBuilder().setRevision(value)),
                rollouts.values().stream().map(value -> SnapshotRecord.newBuilder().setRollout(value)),
                tasks().stream().map(value -> SnapshotRecord.newBuilder().setTask(value)),
                requests.byIndex().values().stream().map(value -> SnapshotRecord.newBuilder().setRequest(value)),
                objects.byId().values().stream().map(value -> SnapshotRecord.newBuilder().setNamed(value)))
                .flatMap(kind -> kind)
                .map(SnapshotRecord.Builder::build);
    }

    /** How many records {@link #records()} has. */
    public long recordCount() {
        return (cluster.isPresent() ? 1 : 0) + nodes.size() + services().size() + revisionCount() + rollouts.size()
                + tasks().size() + requestCount() + objects.byId().size();
    }

    /** How many revisions of all services are kept. */
    public long revisionCount() {
        return revisions.count();
    }

    /** How many answers to clients' requests are kept. */
    public int requestCount() {
        return requests.byId().size();
    }

    /** The header of a snapshot of this state; the caller adds Raft's position. */
    public SnapshotHeader.Builder snapshotHeader() {
        SnapshotHeader.Builder header = SnapshotHeader.newBuilder().setFormat(FIRST_FORMAT);
        // The first builds look at nothing but the format. They may read it as long as they may read the log.
        if (featureLevel() > FeatureLevel.FIRST) {
            header.setFormat(FORMAT_WITH_LEVEL).setFeatureLevel(featureLevel());
        }
        return header.setSequence(index)
                .setClockMillis(clockMillis)
                .setWallTime(wallTime)
                .setRequestHorizon(requestHorizon())
                .setRecords(recordCount());
    }

    /**
     * The state of a snapshot.
     *
     * @throws UnsupportedEntryException if the snapshot was written by a newer build
     */
    public static ClusterState restore(SnapshotHeader header, Iterator<SnapshotRecord> records) {
        if (header.getFormat() != FIRST_FORMAT && header.getFormat() != FORMAT_WITH_LEVEL) {
            throw new UnsupportedEntryException(
                    "snapshot format " + header.getFormat() + " is not known; this build reads formats up to "
                            + FORMAT_WITH_LEVEL + ": install the version that wrote it");
        }
        Applier.requireKnown("the snapshot", header.getFeatureLevel());
        StateDraft draft = new StateDraft(header);
        List<Task> tasks = new ArrayList<>();
        records.forEachRemaining(record -> restore(draft, tasks, record));
        draft.addTasks(tasks);
        return draft.build();
    }

    private static void restore(StateDraft draft, List<Task> tasks, SnapshotRecord record) {
        switch (record.getObjectCase()) {
            case CLUSTER -> {
                draft.putCluster(record.getCluster());
                draft.restoreEvents(record.getEventsList());
            }
            case NODE -> draft.putNode(record.getNode());
            case SERVICE -> draft.putService(record.getService());
            case REVISION -> draft.putRevision(record.getRevision());
            case ROLLOUT -> draft.putRollout(record.getRollout());
            case TASK -> tasks.add(record.getTask());
            case REQUEST -> draft.putRequest(record.getRequest());
            case NAMED -> draft.putObject(record.getNamed());
            case OBJECT_NOT_SET ->
                    throw new UnsupportedEntryException(
                            "the snapshot holds a kind of object that this build does not know");
        }
    }

    TreePMap<String, Node> nodeTable() {
        return nodes;
    }

    ServiceTable serviceTable() {
        return services;
    }

    RevisionTable revisionTable() {
        return revisions;
    }

    TreePMap<String, Rollout> rolloutTable() {
        return rollouts;
    }

    TaskTable taskTable() {
        return tasks;
    }

    RequestTable requestTable() {
        return requests;
    }

    ObjectTable objectTable() {
        return objects;
    }

    EventTable eventTable() {
        return events;
    }
}
