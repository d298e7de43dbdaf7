package dev.mure.manager.state.events;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Timestamp;
import dev.mure.features.FeatureLevel;
import dev.mure.manager.planning.images.PushedImages;
import dev.mure.manager.state.store.Applier;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.CertificateRole;
import dev.mure.v1.ContainerSpec;
import dev.mure.v1.EnrolNode;
import dev.mure.v1.Event;
import dev.mure.v1.FileVersion;
import dev.mure.v1.ImageContent;
import dev.mure.v1.ManagerRole;
import dev.mure.v1.Mutation;
import dev.mure.v1.NamedObject;
import dev.mure.v1.Network;
import dev.mure.v1.Node;
import dev.mure.v1.NodeEnrolment;
import dev.mure.v1.NodeState;
import dev.mure.v1.OpenSession;
import dev.mure.v1.PutNode;
import dev.mure.v1.ReplicatedMode;
import dev.mure.v1.Revision;
import dev.mure.v1.Rollout;
import dev.mure.v1.RolloutFailure;
import dev.mure.v1.RolloutState;
import dev.mure.v1.ScheduleStatus;
import dev.mure.v1.ScheduledRun;
import dev.mure.v1.Service;
import dev.mure.v1.SetManagerRole;
import dev.mure.v1.SetNodeState;
import dev.mure.v1.SetVirtualIps;
import dev.mure.v1.Task;
import dev.mure.v1.TaskSpec;
import dev.mure.v1.TrafficVerdict;
import dev.mure.v1.Transaction;
import dev.mure.v1.VolumeBackups;
import dev.mure.v1.VolumeData;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/** Tests the events derived from transactions, formatted as {@code docker events} prints them. */
class TransactionWithEventsTest {

    private ClusterState state = ClusterState.empty();

    private List<String> eventsOf(String author, Mutation... mutations) {
        TransactionWithEvents withEvents = TransactionWithEvents.of(state, Transaction.newBuilder()
                .setClockMillis(state.clockMillis() + 1)
                .setWallTime(Timestamp.newBuilder().setSeconds(1_700_000_000L))
                .addAllMutations(List.of(mutations))
                .build(), author);
        state = withEvents.applied().state();
        assertThat(state.eventsAfter(state.index() - 1).values()).as("stored events")
                .allSatisfy(stored -> assertThat(stored).hasSameSizeAs(withEvents.transaction().getEventsList()));
        return withEvents.transaction().getEventsList().stream().map(TransactionWithEventsTest::format).toList();
    }

    private List<String> events(Mutation... mutations) {
        return eventsOf("", mutations);
    }

    private static String format(Event event) {
        return event.getType() + ' ' + event.getAction() + ' ' + event.getId() + event.getAttributesList().stream()
                .map(attribute -> attribute.getKey() + '=' + attribute.getValue())
                .collect(Collectors.joining(", ", " (", ")"));
    }

    private static Mutation service(int replicas, long revision, boolean removed) {
        return Mutation.newBuilder().setPutService(Service.newBuilder().setId("s1").setName("web")
                .setReplicated(ReplicatedMode.newBuilder().setReplicas(replicas))
                .setRevision(revision).setRemoved(removed)).build();
    }

    private static Mutation revision(long number, String image) {
        return Mutation.newBuilder().setPutRevision(Revision.newBuilder().setServiceId("s1").setNumber(number)
                .setTask(TaskSpec.newBuilder().setContainer(ContainerSpec.newBuilder().setImage(image)))).build();
    }

    private static Mutation rollout(RolloutState progress, String message, String error) {
        return Mutation.newBuilder()
                .setPutRollout(Rollout.newBuilder().setServiceId("s1").setToRevision(1).setState(progress)
                        .setMessage(message).setFailure(RolloutFailure.newBuilder().setError(error)))
                .build();
    }

    @Test
    void derivesServiceEvents() {
        assertThat(eventsOf("admin alice", revision(1, "web:1"), service(2, 1, false)))
                .containsExactly("service create s1 (by=admin alice, name=web)");
        assertThat(
                events(Mutation.newBuilder().setCreateTask(Task.newBuilder().setId("t1").setServiceId("s1")).build()))
                .as("tasks produce no events").isEmpty();
        assertThat(
                events(Mutation.newBuilder().setSetVirtualIps(SetVirtualIps.newBuilder().setServiceId("s1")).build()))
                .as("not requested").isEmpty();
        assertThat(eventsOf("admin bob", service(5, 1, false)))
                .containsExactly("service update s1 (by=admin bob, name=web, replicas.new=5, replicas.old=2)");
        assertThat(events(revision(2, "web:2"), service(5, 2, false)))
                .containsExactly("service update s1 (image.new=web:2, image.old=web:1, name=web, revision.new=2,"
                        + " revision.old=1)");
        assertThat(eventsOf("admin bob", service(5, 2, true)))
                .containsExactly("service remove s1 (by=admin bob, name=web)");
        assertThat(events(rollout(RolloutState.ROLLOUT_STATE_UPDATING, "", ""),
                Mutation.newBuilder().setRemoveService("s1").build())).as("already removed from the user's view")
                .isEmpty();
    }

    @Test
    void reportsWhenTheBackupsOfAVolumeBeginOrCeaseToFail() {
        Mutation.Builder put = Mutation.newBuilder();
        VolumeBackups.Builder backups = put.getPutObjectBuilder().setId("backups/data").setName("data")
                .getVolumeBackupsBuilder().setPassword("secret");
        assertThat(events(put.build())).isEmpty();
        backups.getProblemBuilder().setMessage("denied");
        assertThat(events(put.build())).containsExactly(
                "volume update data (name=data, problem.message=denied, problem.new=backup-failed, problem.old=none)");
        assertThat(events(Mutation.newBuilder().setRemoveObject("backups/data").build()))
                .containsExactly("volume update data (name=data, problem.new=none, problem.old=backup-failed)");
    }

    @Test
    void reportsEachFailedBackupAndThoseOutsideTheSchedule() {
        Mutation.Builder put = Mutation.newBuilder();
        ScheduleStatus.Builder status = put.getPutObjectBuilder().setId("backups/data").setName("data")
                .getVolumeBackupsBuilder().getStatusBuilder();
        ScheduledRun.Builder run = status.addRunsBuilder().setNumber(1).setState(ScheduledRun.State.RUNNING);
        assertThat(eventsOf("ann", put.build()))
                .containsExactly("volume update data (backup=started, by=ann, name=data)");
        assertThat(events(put.build())).as("its progress").isEmpty();
        run.setState(ScheduledRun.State.SUCCEEDED);
        assertThat(events(put.build())).containsExactly("volume update data (backup=succeeded, name=data)");

        run = status.addRunsBuilder().setNumber(2).setDue(Timestamp.newBuilder().setSeconds(1))
                .setState(ScheduledRun.State.RUNNING);
        assertThat(events(put.build())).isEmpty();
        run.setState(ScheduledRun.State.SUCCEEDED);
        assertThat(events(put.build())).isEmpty();

        for (int number = 3; number <= 4; number++) {
            status.addRuns(
                    run.build().toBuilder().setNumber(number).setState(ScheduledRun.State.FAILED).setError("full"));
            assertThat(events(put.build()))
                    .containsExactly("volume update data (backup=failed, backup.error=full, name=data)");
        }
    }

    @Test
    void namesTheChangedLabelsOfANode() {
        Mutation.Builder put = Mutation.newBuilder();
        PutNode.Builder node = put.getPutNodeBuilder().setId("n1").setName("host");
        node.addLabelsBuilder().setKey("disk").setValue("ssd");
        events(put.build());
        node.addLabelsBuilder().setKey("zone").setValue("a");

        assertThat(events(put.build())).containsExactly("node update n1 (changed=label zone, name=host)");
    }

    @Test
    void reportsARevisionThatBeginsOrCeasesToFailRequests() {
        events(revision(1, "web:1"), service(2, 1, false));
        Mutation.Builder failing = revision(1, "web:1").toBuilder();
        failing.getPutRevisionBuilder().getFailingBuilder().setSummary("revision 1 failed");

        assertThat(events(failing.build())).containsExactly("service update s1 (name=web,"
                + " problem.message=revision 1 failed, problem.new=domain-failing, problem.old=none, revision=1)");
        assertThat(events(failing.build())).isEmpty();
        assertThat(events(revision(1, "web:1"))).containsExactly(
                "service update s1 (name=web, problem.new=none, problem.old=domain-failing, revision=1)");
    }

    @Test
    void reportsAVerdictAgainstACompletedUpdateOnce() {
        Mutation.Builder completed = rollout(RolloutState.ROLLOUT_STATE_COMPLETED, "", "").toBuilder();
        events(revision(2, "web:2"), service(2, 2, false), completed.build());
        completed.getPutRolloutBuilder().setToRevision(2).getVerdictBuilder()
                .setOutcome(TrafficVerdict.Outcome.ERRORS).setSummary("revision 2 failed");

        assertThat(events(completed.build())).containsExactly("service update s1 (name=web,"
                + " problem.message=revision 2 failed, problem.new=update-judged-bad, problem.old=none, revision=2)");
        assertThat(events(completed.build())).isEmpty();
    }

    @Test
    void derivesRolloutEvents() {
        events(revision(1, "web:1"), service(2, 1, false));
        assertThat(events(rollout(RolloutState.ROLLOUT_STATE_UPDATING, "update in progress", "")))
                .containsExactly("service update s1 (name=web, revision=1, updatestate.new=updating)");
        assertThat(events(rollout(RolloutState.ROLLOUT_STATE_UPDATING, "update in progress", "one failed")))
                .as("its progress").isEmpty();
        assertThat(events(rollout(RolloutState.ROLLOUT_STATE_ROLLBACK_STARTED, "update rolled back", "exit 1")))
                .containsExactly("service update s1 (name=web, revision=1, updatestate.error=exit 1"
                        + ", updatestate.message=update rolled back, updatestate.new=rollback_started,"
                        + " updatestate.old=updating)");
        assertThat(events(rollout(RolloutState.ROLLOUT_STATE_ROLLBACK_COMPLETED, "rollback completed", "x")))
                .containsExactly("service update s1 (name=web, revision=1, updatestate.new=rollback_completed,"
                        + " updatestate.old=rollback_started)");
    }

    @Test
    void derivesNodeEvents() {
        assertThat(events(Mutation.newBuilder().setEnrolNode(EnrolNode.newBuilder().setNodeId("n1").setName("host")
                .setEnrolment(NodeEnrolment.newBuilder().setRole(CertificateRole.CERTIFICATE_ROLE_WORKER))).build()))
                .containsExactly("node create n1 (name=host)");
        Mutation session = Mutation.newBuilder().setOpenSession(OpenSession.newBuilder().setNodeId("n1")).build();
        assertThat(events(session)).containsExactly("node update n1 (name=host, state.new=ready, state.old=unknown)");
        assertThat(events(session)).as("a new session of a connected node").isEmpty();
        assertThat(eventsOf("admin alice", Mutation.newBuilder().setPutNode(PutNode.newBuilder().setId("n1")
                .setName("host").setAvailability(Node.Availability.DRAIN)).build()))
                .containsExactly(
                        "node update n1 (availability.new=drain, availability.old=active, by=admin alice, name=host)");
        assertThat(events(Mutation.newBuilder().setSetNodeState(SetNodeState.newBuilder().setNodeId("n1")
                .setState(NodeState.NODE_STATE_DOWN)).build()))
                .containsExactly("node update n1 (name=host, state.new=down, state.old=ready)");
        assertThat(events(role(FeatureLevel.CURRENT)))
                .containsExactly("node update n1 (name=host, role.new=manager, role.old=worker)");
        assertThat(events(Mutation.newBuilder().setRemoveNode("n1").build()))
                .containsExactly("node remove n1 (name=host)");
    }

    private static Mutation role(int level) {
        return Mutation.newBuilder().setSetManagerRole(SetManagerRole.newBuilder().setNodeId("n1")
                .setRole(ManagerRole.newBuilder().setFeatureLevel(level))).build();
    }

    private static Mutation object(String id, NamedObject.Builder object) {
        return Mutation.newBuilder().setPutObject(object.setId(id)).build();
    }

    @Test
    void derivesSecretConfigAndNetworkEvents() {
        assertThat(events(object("a", NamedObject.newBuilder().setName("key").setSecret(FileVersion.newBuilder()))))
                .containsExactly("secret create a (name=key)");
        assertThat(events(object("b", NamedObject.newBuilder().setName("key").setSecret(FileVersion.newBuilder()))))
                .as("another version of it").containsExactly("secret update b (name=key)");
        assertThat(events(Mutation.newBuilder().setRemoveObject("a").build())).as("the older version").isEmpty();
        assertThat(events(Mutation.newBuilder().setRemoveObject("b").build()))
                .containsExactly("secret remove b (name=key)");
        assertThat(events(object("c", NamedObject.newBuilder().setName("key").setConfig(FileVersion.newBuilder())),
                object("d", NamedObject.newBuilder().setName("net").setNetwork(Network.newBuilder())),
                object("e", NamedObject.newBuilder().setName("data").setVolume(VolumeData.newBuilder()))))
                .containsExactly("config create c (name=key)", "network create d (name=net)");
    }

    /** Stored logs have such roles, and must replay as they did. */
    @Test
    void theRoleOfAManagerWithoutEventsDropsThem() {
        Mutation node = Mutation.newBuilder().setPutNode(PutNode.newBuilder().setId("n1").setName("host")).build();
        assertThat(events(node, role(7))).hasSize(1);

        events(role(6));
        assertThat(state.eventsAfter(0)).isEmpty();
        assertThat(events(service(1, 1, false))).as("the stored role stops no later event").hasSize(1);
    }

    @Test
    void retainsEventsForADayAndUpToALimit() {
        events(service(1, 1, false));
        assertThat(state.eventsAfter(0)).hasSize(1);
        Transaction next =
                Transaction.newBuilder().setClockMillis(state.clockMillis() + Applier.EVENT_RETENTION_MILLIS + 1)
                        .addEvents(Event.newBuilder().setId("next")).build();
        state = Applier.applyAhead(state, next).state();
        assertThat(state.eventsAfter(0).values()).flatExtracting(events -> events).extracting(Event::getId)
                .containsExactly("next");
        for (int i = 0; i < Applier.MAX_EVENTS; i++) {
            state = Applier.applyAhead(state, next).state();
        }
        assertThat(state.eventsAfter(0)).hasSize(Applier.MAX_EVENTS);
        assertThat(state.eventsAfter(0).firstKey()).isEqualTo(state.index() - Applier.MAX_EVENTS + 1);
    }

    private static Mutation image(String digest, String keeper) {
        return Mutation.newBuilder().setPutObject(
                PushedImages.newVersion("app:1", ImageContent.newBuilder().setDigest(digest).build(), List.of(keeper)))
                .build();
    }

    @Test
    void reportsThePushesAndTheRemovalOfAnImageButNotItsCopies() {
        assertThat(eventsOf("ann", image("a", "n1"))).containsExactly("image create app:1@a (by=ann, name=app:1)");
        assertThat(events(image("a", "n2"))).isEmpty();
        assertThat(events(image("b", "n1"))).containsExactly("image update app:1@b (name=app:1)");
        assertThat(events(Mutation.newBuilder().setRemoveObject("app:1@a").build())).isEmpty();
        assertThat(events(Mutation.newBuilder().setRemoveObject("app:1@b").build()))
                .containsExactly("image remove app:1@b (name=app:1)");
    }
}
