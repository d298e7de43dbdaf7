package dev.mure.manager;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import com.google.protobuf.ByteString;
import dev.mure.backup.BackupReader;
import dev.mure.features.FeatureLevel;
import dev.mure.features.UnknownFields;
import dev.mure.manager.lifecycle.unlock.StoredKeys;
import dev.mure.manager.operations.object.DeployedContent;
import dev.mure.manager.planning.certificates.CertificateObjects;
import dev.mure.manager.planning.certificates.CertificateSource;
import dev.mure.manager.planning.images.ImageCopies;
import dev.mure.manager.planning.images.PushedImages;
import dev.mure.manager.planning.rollback.StackHistory;
import dev.mure.manager.planning.service.StackStates;
import dev.mure.manager.planning.storage.backups.BackupLocations;
import dev.mure.manager.planning.storage.location.PathCopies;
import dev.mure.manager.planning.storage.location.PathSurveys;
import dev.mure.manager.planning.storage.location.VolumeRecords;
import dev.mure.manager.replication.backup.BackupContent;
import dev.mure.manager.replication.encryption.DataKeys;
import dev.mure.manager.replication.raft.RaftBootstrap;
import dev.mure.manager.replication.raft.RaftMember;
import dev.mure.manager.replication.raft.disk.RaftIdentity;
import dev.mure.manager.replication.raft.disk.RaftSettings;
import dev.mure.manager.replication.raft.workarounds.PeerTls;
import dev.mure.manager.state.events.BindRecords;
import dev.mure.manager.state.events.TaskFailures;
import dev.mure.manager.state.spec.FileReference;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.node.DataDirectory;
import dev.mure.spec.AddressPool;
import dev.mure.spec.LifecycleHooks;
import dev.mure.spec.domain.DomainText;
import dev.mure.trust.Certificates;
import dev.mure.trust.CredentialFile;
import dev.mure.trust.NodeRole;
import dev.mure.trust.NodeTls;
import dev.mure.trust.ServerCredentials;
import dev.mure.v1.BackupDestination;
import dev.mure.v1.BackupGroup;
import dev.mure.v1.BackupLocation;
import dev.mure.v1.BindRecord;
import dev.mure.v1.Cluster;
import dev.mure.v1.ContainerSpec;
import dev.mure.v1.ContainerStatus;
import dev.mure.v1.DesiredState;
import dev.mure.v1.Domain;
import dev.mure.v1.DomainProblem;
import dev.mure.v1.DomainSettings;
import dev.mure.v1.ErrorReason;
import dev.mure.v1.ErrorReason.Code;
import dev.mure.v1.Event;
import dev.mure.v1.ExcludedCopy;
import dev.mure.v1.ExplainPending;
import dev.mure.v1.FailureHistory;
import dev.mure.v1.FileVersion;
import dev.mure.v1.HostCondition;
import dev.mure.v1.ImageOrigin;
import dev.mure.v1.Label;
import dev.mure.v1.LastCheck;
import dev.mure.v1.Leadership;
import dev.mure.v1.Mutation;
import dev.mure.v1.NamedObject;
import dev.mure.v1.NamedObject.KindCase;
import dev.mure.v1.Network;
import dev.mure.v1.NetworkMembership;
import dev.mure.v1.Node;
import dev.mure.v1.NodeDescription;
import dev.mure.v1.Notification;
import dev.mure.v1.PathCopy;
import dev.mure.v1.PathUse;
import dev.mure.v1.PushedImage;
import dev.mure.v1.ReplacedFile;
import dev.mure.v1.Revision;
import dev.mure.v1.RolledBackService;
import dev.mure.v1.Service;
import dev.mure.v1.SetNodeState;
import dev.mure.v1.SettledRoutes;
import dev.mure.v1.Share;
import dev.mure.v1.SlotProgress;
import dev.mure.v1.SnapshotRecord;
import dev.mure.v1.Stack;
import dev.mure.v1.StackDeployment;
import dev.mure.v1.StackStep;
import dev.mure.v1.Task;
import dev.mure.v1.TaskSpec;
import dev.mure.v1.TaskStatus;
import dev.mure.v1.TrackedProblem;
import dev.mure.v1.TrafficWatch;
import dev.mure.v1.VolumeBackups;
import dev.mure.v1.VolumeData;
import dev.mure.v1.VolumeMove;
import dev.mure.v1.VolumeSnapshot;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Verifies that data directories and backups written by released versions load completely. {@code stored/*.sh}
 * generated the fixtures.
 */
class ManagerStoredFormatsTest {

    private static final String ADDRESS = "127.73.7.1";
    private static final int RAFT_PORT = 17_371;

    @TempDir
    Path directory;

    @ParameterizedTest
    @ValueSource(strings = {"format-1", "format-2", "events"})
    void opensADataDirectory(String format) throws Exception {
        unpack(format + ".zip");
        ClusterState saved = readBackup(format + ".mure");
        DataDirectory node = DataDirectory.open(directory);
        RaftSettings settings = RaftSettings.of(directory, ADDRESS, RAFT_PORT, ADDRESS + ":" + RAFT_PORT);
        String clusterId = RaftIdentity.load(settings).orElseThrow().clusterId();
        DataKeys keys = new StoredKeys(node, new Random(1)).open(clusterId, Optional.empty());
        NodeTls tls = new NodeTls(new CredentialFile(node).read().orElseThrow());
        PeerTls peers = new PeerTls(tls.keyManager(), tls.trustManager(Set.of(NodeRole.MANAGER)), _ -> false);
        try (RaftMember member = RaftBootstrap.restart(settings, peers, keys)) {
            ClusterState state = member.feed().awaitIndex(saved.index(), Duration.ofSeconds(20));
            assertThat(state.records()).containsExactlyElementsOf(saved.records().toList());
        }
    }

    @Test
    void readsABackupOfFormat1() throws Exception {
        ClusterState saved = readBackup("format-1.mure");
        assertThat(saved.services()).extracting(Service::getName)
                .containsExactlyInAnyOrder("web", "every", "job", "missing");
        assertThat(saved.nodes()).flatExtracting(Node::getLabelsList)
                .contains(Label.newBuilder().setKey("note").setValue("ü \"x\"").build());
        assertThat(saved.tasks()).hasSize(10);
        assertThat(saved.records().toList()).allSatisfy(
                object -> assertThat(UnknownFields.findFirst("it", object)).isEmpty());
    }

    /** Contains secrets, configs, volumes, registry logins and networks at feature level 4. */
    @Test
    void readsABackupOfFormat2() throws Exception {
        ClusterState saved = readBackup("format-2.mure");
        assertThat(saved.featureLevel()).isEqualTo(4);
        assertThat(saved.objects(KindCase.SECRET)).extracting(secret -> secret.getSecret().getData().toStringUtf8(),
                NamedObject::getSuperseded)
                .containsExactlyInAnyOrder(tuple("planted-one", true), tuple("planted-two", false));
        assertThat(saved.objects(KindCase.CONFIG)).extracting(NamedObject::getName)
                .containsExactlyInAnyOrder("site", "late");
        assertThat(saved.objectNamed(KindCase.VOLUME, "dbdata").orElseThrow().getVolume().getHolders(0).getSlotsList())
                .hasSize(1);
        assertThat(saved.objects(KindCase.REGISTRY_LOGIN)).extracting(login -> login.getRegistryLogin().getPassword())
                .containsExactly("planted-login");
        assertThat(saved.objectNamed(KindCase.NETWORK, "app").orElseThrow().getNetwork())
                .returns("10.90.0.0/18", Network::getSubnet)
                .returns(true, Network::getInternal);
        Service service =
                saved.services().stream().filter(candidate -> candidate.getName().equals("db")).findFirst()
                        .orElseThrow();
        assertThat(saved.revisionsOf(service.getId())).hasSize(2)
                .allSatisfy(revision -> assertThat(FileReference.firstMissing(saved, revision.getTask())).isEmpty());
        assertThat(saved.records().toList()).allSatisfy(
                object -> assertThat(UnknownFields.findFirst("it", object)).isEmpty());
    }

    /** Events are stored even at feature level 1, and older versions ignore them. */
    @Test
    void readsABackupWithEvents() throws Exception {
        ClusterState saved = readBackup("events.mure");
        assertThat(saved.featureLevel()).isEqualTo(FeatureLevel.FIRST);
        assertThat(saved.snapshotHeader().getFormat()).isEqualTo(1);
        List<Event> events = saved.eventsAfter(0).values().stream().flatMap(List::stream).toList();
        assertThat(events).hasSize(115).extracting(Event::getType).contains("node", "service");
        assertThat(events.get(2).getAttributesList()).extracting(Label::getKey, Label::getValue).contains(
                tuple("by", "an operator on a manager's machine"), tuple("image.old", "web:1"),
                tuple("replicas.new", "3"));
    }

    /** The backup was taken during the stack's third deployment. */
    @Test
    void readsABackupWithAStack() throws Exception {
        ClusterState saved = readBackup("stack.mure");

        assertThat(saved.featureLevel()).isEqualTo(8);
        Stack shop = saved.objectNamed(KindCase.STACK, "shop").orElseThrow().getStack();
        assertThat(shop.getRollout().getStepsList()).extracting(StackStep::getServiceName, StackStep::getProgress)
                .containsExactly(tuple("shop_db", StackStep.Progress.UNDER_WAY),
                        tuple("shop_web", StackStep.Progress.WAITING));
        assertThat(List.of(shop.getPrevious().getSteps(0).getBefore(), shop.getRollout().getSteps(0).getBefore(),
                shop.getRollout().getSteps(1).getNext()))
                .extracting(version -> version.getSpec().getTask().getContainer().getImage())
                .containsExactly("db:1", "db:2", "web:3");
        assertThat(saved.object(shop.getRollout().getReplacedFileIds(0)))
                .map(config -> config.getConfig().getData().toStringUtf8()).contains("2");
        assertThat(saved.records().toList()).allSatisfy(
                object -> assertThat(UnknownFields.findFirst("it", object)).isEmpty());
    }

    @Test
    void readsABackupOfLevel10() throws Exception {
        ClusterState saved = readBackup("level-10.mure");

        assertThat(saved.featureLevel()).isEqualTo(10);
        assertThat(saved.objectNamed(KindCase.NETWORK, "edge").orElseThrow().getNetwork().getLayout().getNodePrefix())
                .isEqualTo(23);
        assertThat(saved.objectNamed(KindCase.STACK, "shop").orElseThrow().getStack().getRollout().getSteps(0)
                .getDeployed().getNamesReplicas()).isTrue();
        assertThat(saved.serviceByName("api").orElseThrow().getEndpoint().getShutdownDelay().getSeconds())
                .isEqualTo(45);
        assertThat(saved.serviceByName("job").flatMap(saved::currentRevision).orElseThrow().getContinuesRun())
                .isEqualTo(1);
        assertThat(saved.serviceByName("sent").orElseThrow().getSentFieldsList()).isNotEmpty();
        assertThat(saved.records().toList()).allSatisfy(
                object -> assertThat(UnknownFields.findFirst("it", object)).isEmpty());
    }

    @Test
    void readsABackupOfLevel11() throws Exception {
        ClusterState saved = readBackup("level-11.mure");

        assertThat(saved.featureLevel()).isEqualTo(11);
        NamedObject image = PushedImages.newest(saved, "app:1").orElseThrow();
        assertThat(saved.nodes()).singleElement()
                .matches(node -> ImageCopies.hasCopy(node, PushedImages.digest(image)));
        assertThat(container(saved, "pushed").getPushedImage()).isEqualTo(PushedImages.digest(image));
        assertThat(container(saved, "hosted").getPrivileged()).isTrue();
        assertThat(container(saved, "hosted").getDevicesList()).hasSize(1);
        assertThat(saved.serviceByName("report").orElseThrow().getSchedule().toString())
                .contains("17 3 29 2 *", "Europe/Berlin");
        assertThat(saved.records().toList()).allSatisfy(
                object -> assertThat(UnknownFields.findFirst("it", object)).isEmpty());
    }

    @Test
    void readsABackupOfLevel12() throws Exception {
        ClusterState saved = readBackup("level-12.mure");

        assertThat(saved.featureLevel()).isEqualTo(12);
        Service shop = saved.serviceByName("shop").orElseThrow();
        assertThat(shop.getEndpoint().getDomainsList()).extracting(DomainText::format)
                .containsExactly("shop.example.test:8080", "shop.internal/api:8080,tls=internal,sticky");
        assertThat(shop.getUpdate().getSharesList()).extracting(Share::getPercent).containsExactly(10, 50);
        assertThat(container(saved, "shop").getHealth().getProbe().getHttpPath()).isEqualTo("/health");
        ServerCredentials.parse(CertificateObjects.record(saved, "shop.internal").getCurrent().getPem().toByteArray())
                .chain().getFirst().verify(Certificates.parse(
                        CertificateObjects.authority(saved).orElseThrow().getRootCertificate().toByteArray())
                        .getPublicKey());
        assertThat(CertificateObjects.record(saved, "shop.example.test").getProblem().getKind())
                .isEqualTo(DomainProblem.Kind.FAILED);
        assertThat(CertificateObjects.account(saved, CertificateSource.settings(saved).getAcmeDirectory())).isPresent();
        assertThat(saved.records().toList()).allSatisfy(
                object -> assertThat(UnknownFields.findFirst("it", object)).isEmpty());
    }

    @Test
    void readsABackupOfLevel13() throws Exception {
        ClusterState saved = readBackup("level-13.mure");

        Service web = saved.serviceByName("shop_web").orElseThrow();
        assertThat(saved.revisionsOf(web.getId()))
                .extracting(Revision::getMessage, Revision::getRejected, Revision::getRestoredAfter,
                        revision -> revision.getTargetPorts(0).getTarget())
                .containsExactly(tuple("first", false, 2L, 8080), tuple("second", true, 0L, 9090));
        assertThat(saved.rollout(web.getId()).orElseThrow().getUndoable()).isTrue();
        ImageOrigin origin = PushedImages.newest(saved, "app:latest").orElseThrow().getImage().getOrigin();
        assertThat(origin.getStacksList()).containsExactly("shop");
        assertThat(origin.getCommit().getId()).hasSize(40);
        Service next = saved.serviceByName("next").orElseThrow();
        assertThat(next.getPendingDomainsList()).containsExactly("shop.internal");
        assertThat(saved.rollout(next.getId()).orElseThrow().getWatch().getHasBaseline()).isTrue();
        assertThat(saved.tasksOfService(next.getId()))
                .flatExtracting(task -> task.getStatus().getContainer().getClosedPortsList()).contains(8080);
        assertThat(saved.records().toList()).flatExtracting(SnapshotRecord::getNoOpsList)
                .extracting(noOp -> noOp.getRejection().getMessage()).contains("service missing not found");
        assertThat(saved.records().toList()).allSatisfy(
                object -> assertThat(UnknownFields.findFirst("it", object)).isEmpty());
    }

    @Test
    void readsABackupOfLevel14() throws Exception {
        ClusterState saved = readBackup("level-14.mure");

        assertThat(saved.featureLevel()).isEqualTo(14);
        assertThat(saved.cluster().orElseThrow().getHistory().getLeadershipsList())
                .extracting(Leadership::getId).containsExactly(-8395428069201610111L);
        assertThat(saved.cluster().orElseThrow().getPruneImagesAfter().getSeconds()).isEqualTo(86_400);
        PushedImage unused = PushedImages.newest(saved, "unused:latest").orElseThrow().getImage();
        assertThat(unused.hasPushedClockMillis() && unused.hasUnusedSinceClockMillis()).isTrue();
        assertThat(unused.getContent().getHealthCheck()).isTrue();
        DomainSettings settings = CertificateSource.settings(saved);
        assertThat(settings.getProxyProtocol()).isTrue();
        assertThat(settings.getAcmeEabKeyId()).isEqualTo("sample");
        assertThat(CertificateObjects.account(saved, settings.getAcmeDirectory()).orElseThrow().getExternalKey()
                .getKey().toStringUtf8()).isEqualTo("sample-key-that-protects-nothing!");
        assertThat(saved.serviceByName("web").orElseThrow().getEndpoint().getDomainsList())
                .extracting(Domain::getAllowPreflight, Domain::getHttp1Only).containsExactly(tuple(true, true));
        assertThat(container(saved, "web").getHealth().getProbe().getHttpHost()).isEqualTo("shop.internal");
        assertThat(saved.serviceByName("nightly").orElseThrow().getSchedule().getCron()).isEqualTo("@daily");
        Service hangs = saved.serviceByName("hangs").orElseThrow();
        assertThat(hangs.getJob().getTimeout().getSeconds()).isEqualTo(2);
        assertThat(hangs.getRunTimer().getError()).startsWith("timed out after 2s");
        assertThat(saved.records().toList()).allSatisfy(
                object -> assertThat(UnknownFields.findFirst("it", object)).isEmpty());
    }

    @Test
    void readsABackupOfLevel15() throws Exception {
        ClusterState saved = readBackup("level-15.mure");

        assertThat(saved.featureLevel()).isEqualTo(15);
        assertThat(saved.objectNamed(NamedObject.KindCase.VOLUME, "shop_data").orElseThrow().getVolume()
                .getHoldersList()).filteredOn(holder -> !holder.getOutdated()).singleElement()
                .satisfies(holder -> assertThat(holder.getGeneration()).isEqualTo(2));
        assertThat(saved.objects(NamedObject.KindCase.VOLUME_MOVE)).map(NamedObject::getVolumeMove)
                .extracting(move -> move.getVolumes(0), VolumeMove::hasRestore, VolumeMove::getPhase)
                .containsExactlyInAnyOrder(tuple("shop_data", false, VolumeMove.Phase.COMPLETED),
                        tuple("copy", true, VolumeMove.Phase.COMPLETED));
        VolumeBackups backups =
                saved.objectNamed(NamedObject.KindCase.VOLUME_BACKUPS, "shop_data").orElseThrow().getVolumeBackups();
        assertThat(backups.getPolicy().getKeep().getWeekly()).isEqualTo(3);
        assertThat(backups.getPassword()).isNotEmpty();
        assertThat(backups.getLocations(0).getNewest().getSeries()).isNotEmpty().isEqualTo(backups.getSeries());
        assertThat(saved.objectNamed(NamedObject.KindCase.STACK, "shop").orElseThrow().getStack().getRollout()
                .getDeployScope().getMaxReplicas()).isEqualTo(4);
        assertThat(saved.objectNamed(NamedObject.KindCase.RECEIVER, "ops").orElseThrow().getReceiver().getUrl())
                .isEqualTo("http://127.73.7.1:1/ops");
        assertThat(saved.objects(NamedObject.KindCase.NOTIFICATION)).map(object -> object.getNotification().getKind())
                .contains(Notification.Kind.ROLLBACK);
        assertThat(saved.services()).filteredOn(Service::hasOneOff).map(run -> run.getOneOff().getServiceName())
                .containsExactly("shop_db");
        assertThat(saved.serviceByName("crash").flatMap(saved::currentRevision).orElseThrow().getFailureHistory()
                .getRetainedList()).hasSize(1);
        assertThat(saved.records().toList()).allSatisfy(
                object -> assertThat(UnknownFields.findFirst("it", object)).isEmpty());
    }

    @Test
    void readsABackupAfterAColdStart() throws Exception {
        Cluster saved = readBackup("cold-start.mure").cluster().orElseThrow();

        assertThat(saved.getColdStartClockMillis()).isPositive().isEqualTo(saved.getLeaderSinceClockMillis());
        assertThat(UnknownFields.findFirst("it", saved)).isEmpty();
    }

    /** The sample is a backup of two nodes that had all the faults of {@code FirewallsIT} at once. */
    @Test
    void readsABackupWithHostConditions() throws Exception {
        ClusterState saved = readBackup("host-conditions.mure");

        assertThat(saved.nodes()).flatMap(node -> node.getDescription().getConditionsList())
                .extracting(HostCondition::getKindCase)
                .contains(HostCondition.KindCase.UNREACHABLE_PEERS, HostCondition.KindCase.ENGINE_RULES_MISSING,
                        HostCondition.KindCase.DROPPING_CHAIN);
        assertThat(saved.nodes()).allSatisfy(node -> {
            assertThat(node.getDescription().getNetworks().getMtu()).isEqualTo(1420);
            assertThat(UnknownFields.findFirst("it", node)).isEmpty();
        });
    }

    @Test
    void readsTheDamageOfAVolumesBackups() throws Exception {
        try (InputStream in = resource("damaged.backups")) {
            VolumeBackups backups = VolumeBackups.parseFrom(in);

            assertThat(backups.getLocations(0).getDamage().getReplaced()).isTrue();
            assertThat(BackupLocations.next(backups, BackupDestination.getDefaultInstance(), "n2"))
                    .isEqualTo(backups.getLocations(1));
            assertThat(backups.getLocations(1).getVerification().getAllReadAt().getSeconds()).isEqualTo(300);
            assertThat(backups.getEndedPolicy().hasReadBack()).isTrue();
            assertThat(UnknownFields.findFirst("it", backups)).isEmpty();
        }
    }

    @Test
    void readsTheMoveOfARepository() throws Exception {
        try (InputStream in = resource("moving.backups")) {
            VolumeBackups backups = VolumeBackups.parseFrom(in);

            assertThat(backups.getRun().getReplacesLost()).isTrue();
            assertThat(backups.getLocations(0).getMove().getTargetNodeId()).isEqualTo("n3");
            assertThat(backups.getLocations(1).getMoveError()).isEqualTo("disk full");
            assertThat(UnknownFields.findFirst("it", backups)).isEmpty();
        }
    }

    @Test
    void readsTheTimeSinceWhichAnAgentIsConnected() throws Exception {
        try (InputStream in = resource("connected-since.description")) {
            assertThat(NodeDescription.parseFrom(in).getConnectedClockMillis()).isEqualTo(12_345);
        }
    }

    @Test
    void readsABackupWithTheHistoryOfAStack() throws Exception {
        ClusterState saved = readBackup("stack-history.mure");
        Stack stack = saved.objectNamed(KindCase.STACK, "shop").orElseThrow().getStack();
        String web = saved.serviceByName("shop_web").orElseThrow().getId();

        assertThat(saved.featureLevel()).as("the level of its domain").isEqualTo(12);
        assertThat(stack.getHistoryList()).map(StackDeployment::getMessage, StackDeployment::getOutcome)
                .containsExactly(tuple("first", StackDeployment.Outcome.COMPLETED),
                        tuple("second", StackDeployment.Outcome.ROLLED_BACK),
                        tuple("third", StackDeployment.Outcome.FAILED));
        assertThat(stack.getRollout().getReturnsTo()).isEqualTo(1);
        assertThat(new StackHistory(saved, stack).unavailable(stack.getHistory(1))).isEmpty();
        assertThat(saved.objectNamed(KindCase.SECRET, "password").orElseThrow().getSecret().getUpdateCount()).isOne();
        assertThat(saved.revision(web, 2).orElseThrow().getServedWell()).isTrue();
        assertThat(saved.revision(web, 4).orElseThrow().getFailedRequests()).startsWith("revision 4 failed ");
        assertThat(saved.rollout(web).orElseThrow().getWatch().getDownDependency()).isEqualTo("shop_db");
        assertThat(saved.records()).allSatisfy(record -> assertThat(UnknownFields.findFirst("it", record)).isEmpty());
    }

    @Test
    void readsABackupOfLevel17() throws Exception {
        ClusterState saved = readBackup("level-17.mure");
        Cluster cluster = saved.cluster().orElseThrow();
        FailureHistory failures = TaskFailures.of(saved, saved.serviceByName("crash").orElseThrow().getId());

        assertThat(saved.featureLevel()).isEqualTo(17);
        assertThat(cluster.getLogLimits().getMaxBytes()).isEqualTo(100 << 20);
        assertThat(cluster.getLogLimits().getMaxAge().getSeconds()).isEqualTo(48 * 3600);
        assertThat(cluster.getRolledBackServicesList()).map(RolledBackService::getName).containsExactly("shop_api");
        assertThat(failures.getRevisions(0).getCount()).isEqualTo(3);
        assertThat(failures.getRecent().getAll().getRecurring()).isTrue();
        assertThat(DomainText.format(saved.serviceByName("web").orElseThrow().getEndpoint().getDomains(0))).isEqualTo(
                "shop.test/api:80,tls=off,allow=10.0.0.0/8,allow=fd00::/8,compress,strip-path,\"header=Vary: A, B\"");
        assertThat(saved.records()).allSatisfy(record -> assertThat(UnknownFields.findFirst("it", record)).isEmpty());
    }

    @Test
    void readsTheRecordOfAFoundVolume() throws Exception {
        try (InputStream in = resource("found.volume")) {
            assertThat(VolumeRecords.foundNodeId(NamedObject.parseFrom(in))).contains("n1");
        }
    }

    @Test
    void readsTheAddressPoolAndAMembership() throws Exception {
        try (InputStream cluster = resource("address-pool.cluster");
                InputStream node = resource("shut-out.membership")) {
            AddressPool pool = AddressPool.of(Cluster.parseFrom(cluster).getAddressPool());
            NetworkMembership membership = NetworkMembership.parseFrom(node);

            assertThat(pool).hasToString("10.200.0.0/16");
            assertThat(pool.networkPrefix()).isEqualTo(22);
            assertThat(membership.getUsedAddressesList()).containsExactly("10.64.0.2");
            assertThat(membership.getWantsLowerNumber()).isTrue();
        }
    }

    @Test
    void readsTheNodeGraceAndUnreachableTunnels() throws Exception {
        try (InputStream cluster = resource("node-grace.cluster"); InputStream node = resource("tunnels.description")) {
            NodeDescription description = NodeDescription.parseFrom(node);

            assertThat(Cluster.parseFrom(cluster).getExtendedNodeGrace().getSeconds()).isEqualTo(120);
            assertThat(description.getConditions(0).getUnreachableTunnels().getNodeIdsList()).containsExactly("n2");
            assertThat(description.getVolumeSupport().getContainerRoot()).isEqualTo("0:0");
        }
    }

    @Test
    void readsTheTimeOfARefusedBackup() throws Exception {
        try (InputStream cluster = resource("backup-refused.cluster")) {
            assertThat(Cluster.parseFrom(cluster).getBackupRefusedAt().getSeconds()).isEqualTo(100);
        }
    }

    @Test
    void readsTheTimeOfTheLastBackupAndMemoryKills() throws Exception {
        try (InputStream cluster = resource("backed-up.cluster");
                InputStream failures = resource("memory-kills.failures")) {
            assertThat(Cluster.parseFrom(cluster).getBackedUpAt().getSeconds()).isEqualTo(100);
            assertThat(FailureHistory.parseFrom(failures).getOutOfMemoryCount()).isEqualTo(2);
        }
    }

    @Test
    void readsShutdownsAndDiskFaults() throws Exception {
        try (InputStream node = resource("disk-fault.description");
                InputStream problem = resource("from-shutdown.problem")) {
            NodeDescription description = NodeDescription.parseFrom(node);

            assertThat(description.getShuttingDown()).isTrue();
            assertThat(description.getConditions(0).getDiskFault()).isEqualTo(HostCondition.DiskFault.newBuilder()
                    .setDirectory("/var/lib/docker").setDevice("/dev/sdb1").setError("Read-only file system").build());
            assertThat(TrackedProblem.parseFrom(problem).getFromShutdown()).isTrue();
        }
    }

    @Test
    void readsAStackWhoseRollbackKeptAnUpgrade() throws Exception {
        try (InputStream in = resource("kept-upgrade.stack")) {
            Stack stack = Stack.parseFrom(in);

            assertThat(StackStates.keptServices(stack.getRollout())).containsExactly("shop_db");
            assertThat(StackStates.rollbackWarnings(stack.getRollout()))
                    .containsExactly("service shop_db stays on db:2");
            assertThat(stack.getHistory(0).getKeptServicesList()).containsExactly("shop_db");
        }
    }

    @Test
    void readsTheContentThatADeploymentReplaced() throws Exception {
        try (InputStream in = resource("replaced-file.revision")) {
            assertThat(Revision.parseFrom(in).getReplacedFilesList())
                    .containsExactly(ReplacedFile.newBuilder().setId("v2").setReplacedId("v1").build());
        }
    }

    @Test
    void readsThatAServiceSharesItsVolumes() throws Exception {
        try (InputStream service = resource("share-volumes.service");
                InputStream revision = resource("sharing.revision")) {
            assertThat(Service.parseFrom(service).getShareVolumes()).isTrue();
            assertThat(Revision.parseFrom(revision).getReplicasShareData()).isTrue();
        }
    }

    @Test
    void readsWhatARevisionFollowedAndWhatADeploymentChanged() throws Exception {
        try (InputStream revision = resource("predecessor.revision");
                InputStream deployment = resource("changes.deployment")) {
            assertThat(Revision.parseFrom(revision).getPredecessor()).isEqualTo(1);
            assertThat(StackDeployment.parseFrom(deployment).getChanges().getLinesList())
                    .containsExactly("shop_web: replicas 2 -> 6");
        }
    }

    @Test
    void readsWhichContentAnUpdatedConfigWasDeployedWith() throws Exception {
        try (InputStream version = resource("updated-config.version")) {
            assertThat(DeployedContent.matches(FileVersion.parseFrom(version), ByteString.copyFromUtf8("one")))
                    .isTrue();
        }
    }

    @Test
    void readsASingleFileAndAnExcludedCopy() throws Exception {
        try (InputStream path = resource("file.path"); InputStream volume = resource("excluded.volume-data")) {
            assertThat(PathCopy.parseFrom(path).getFile()).isTrue();
            assertThat(VolumeData.parseFrom(volume).getExcludedCopy())
                    .isEqualTo(ExcludedCopy.newBuilder().setNodeId("n2").setClockMillis(7).build());
        }
    }

    @Test
    void readsTheRecordOfBindMounts() throws Exception {
        try (InputStream in = resource("departure.binds")) {
            BindRecord record = BindRecord.parseFrom(in);

            assertThat(new PathCopies(PathSurveys.decode(record.getSurvey(), "/srv/db")).is("id1", "/srv/db",
                    PathCopy.Kind.CONTENT))
                    .isTrue();
            assertThat(record.getUsesList()).containsExactly(
                    PathUse.newBuilder().setPath("/srv/db").setNodeId("id2").setNodeName("n2").addSlots(1).build());
            assertThat(BindRecords.describe(Service.newBuilder().setName("db").build(), record.getDepartures(0)))
                    .isEqualTo("db.1 started on n2, but /srv/db on n1 did not move with it");
        }
    }

    @Test
    void readsAProbationAndAnEventHorizon() throws Exception {
        try (InputStream slot = resource("probation.slot"); InputStream record = resource("event-horizon.record")) {
            assertThat(SlotProgress.parseFrom(slot).getOnProbation()).isTrue();
            assertThat(SnapshotRecord.parseFrom(record).getEventHorizon().getIndex()).isEqualTo(7);
        }
    }

    @Test
    void readsTheTimeOfAStop() throws Exception {
        try (InputStream in = resource("stop-time.desired")) {
            assertThat(DesiredState.parseFrom(in).getClockMillis()).isEqualTo(90_000);
        }
    }

    @Test
    void readsTheFrontsOfAWatch() throws Exception {
        try (InputStream in = resource("fronts.watch")) {
            assertThat(TrafficWatch.parseFrom(in).getFrontsList()).containsExactly("shop_nginx");
        }
    }

    @Test
    void readsProvisionalHealth() throws Exception {
        try (InputStream in = resource("provisional.container")) {
            assertThat(ContainerStatus.parseFrom(in).getProvisionalHealth())
                    .isEqualTo(ContainerStatus.ProvisionalHealth.FAILING);
        }
    }

    @Test
    void readsTheRoleOfAKeptTask() throws Exception {
        try (InputStream in = resource("primary.status")) {
            assertThat(TaskStatus.parseFrom(in)).isEqualTo(TaskStatus.newBuilder().setPrimaryClockMillis(7_000)
                    .setContainer(ContainerStatus.newBuilder().setPrimary(true).setUnhealthy(true)
                            .setAnsweredRoleQuery(9_000))
                    .build());
        }
    }

    @Test
    void readsWhenATaskListened() throws Exception {
        try (InputStream in = resource("listener.container")) {
            assertThat(ContainerStatus.parseFrom(in)).returns(true, ContainerStatus::getNotListening)
                    .returns(40_000L, ContainerStatus::getListenDelayMillis);
        }
    }

    @Test
    void readsTheRestartOfASlot() throws Exception {
        try (InputStream task = resource("restart-requested.task");
                InputStream log = resource("restart-slot.mutation")) {
            assertThat(Task.parseFrom(task).getRestartRequested()).isTrue();
            assertThat(Mutation.parseFrom(log).getRestartSlot()).isEqualTo("t1");
        }
    }

    @Test
    void readsAFallbackAndAPendingReason() throws Exception {
        try (InputStream slot = resource("fallback.slot"); InputStream pending = resource("coded.pending")) {
            assertThat(SlotProgress.parseFrom(slot).getFallbackRevision()).isEqualTo(2);
            assertThat(ExplainPending.parseFrom(pending).getCode()).isEqualTo(Code.NO_SUITABLE_NODE);
        }
    }

    @Test
    void readsAChainThatDropsOutboundTraffic() throws Exception {
        try (InputStream in = resource("outbound.chain")) {
            assertThat(HostCondition.DroppingChain.parseFrom(in).getOutbound()).isTrue();
        }
    }

    @Test
    void readsAStopHookAndItsFailure() throws Exception {
        try (InputStream spec = resource("pre-stop.spec"); InputStream failed = resource("failed-hook.container")) {
            assertThat(TaskSpec.parseFrom(spec).getPreStopList()).map(LifecycleHooks::format)
                    .containsExactly("flush --all (user root, privileged, dir /data, env A=1)");
            assertThat(ContainerStatus.parseFrom(failed)).matches(ContainerStatus::getHooksBegun)
                    .returns("pre_stop hook 2: exit code 3: no replica",
                            container -> LifecycleHooks.describe(container.getFailedHook()));
        }
    }

    @Test
    void readsALastCheckAndAFailedDeployment() throws Exception {
        try (InputStream check = resource("last-check.container"); InputStream failed = resource("failed.deployment")) {
            assertThat(ContainerStatus.parseFrom(check).getLastCheck()).isEqualTo(
                    LastCheck.newBuilder().setOutcome("exit code 1").setOutput("no database").setNumber(2).build());
            assertThat(StackDeployment.parseFrom(failed)).returns(List.of("app:2"), StackDeployment::getImagesList)
                    .returns("shop_web failed", StackDeployment::getError);
        }
    }

    @Test
    void readsWhetherANodeIsHeldAndSinceWhenItIsDown() throws Exception {
        try (InputStream in = resource("held-and-down.node")) {
            assertThat(Node.parseFrom(in)).matches(Node::getHeld).returns(77L,
                    node -> node.getDownSince().getSeconds());
        }
    }

    @Test
    void readsTheMutationThatHoldsANodeThatIsDown() throws Exception {
        try (InputStream in = resource("held-and-down.mutation")) {
            assertThat(Mutation.parseFrom(in).getSetNodeState()).matches(SetNodeState::getHeld).returns(77L,
                    change -> change.getDownSince().getSeconds());
        }
    }

    @Test
    void readsTheQuotaAndAManagersHeap() throws Exception {
        try (InputStream cluster = resource("quota.cluster"); InputStream node = resource("heap.node")) {
            assertThat(Cluster.parseFrom(cluster).getStateQuotaBytes()).isEqualTo(128 << 20);
            assertThat(Node.parseFrom(node).getManager().getMaxHeapBytes()).isEqualTo(512 << 20);
        }
    }

    @Test
    void readsAFillingDisk() throws Exception {
        try (InputStream in = resource("filling-disk.description")) {
            assertThat(NodeDescription.parseFrom(in).getConditions(0).getFillingDisk())
                    .isEqualTo(HostCondition.FillingDisk.newBuilder().addDirectories("/var/lib/docker").setEngine(true)
                            .setNearlyFull(true).build());
        }
    }

    @Test
    void readsTheGroupOfABackup() throws Exception {
        try (InputStream in = resource("group.backups")) {
            VolumeBackups backups = VolumeBackups.parseFrom(in);
            assertThat(backups.getCompleteMoment()).isEqualTo("f-1");
            assertThat(backups.getRun().getJoined()).isTrue();
            assertThat(backups.getRun().getGroup()).isEqualTo(BackupGroup.newBuilder().setId("g").addVolumes("data")
                    .addVolumes("wal").addJoinedVolumes("wal").build());
            assertThat(backups.getLocations(0).getNewest()).isEqualTo(VolumeSnapshot.newBuilder().setMoment("f-1")
                    .addGroupVolumes("data").addGroupVolumes("wal").addJoinedVolumes("wal").build());
        }
    }

    @Test
    void readsWhereARepositoryCameFrom() throws Exception {
        try (InputStream in = resource("moved.location")) {
            assertThat(BackupLocation.parseFrom(in).getMovedFromNodeId()).isEqualTo("n2");
        }
    }

    @Test
    void readsTheStatusOfAKilledContainer() throws Exception {
        try (InputStream in = resource("killed.container")) {
            assertThat(ContainerStatus.parseFrom(in).getKilledAfter().getSeconds()).isEqualTo(10);
        }
    }

    @Test
    void readsTheNodesForWhichAHoldTimedOut() throws Exception {
        try (InputStream in = resource("timed-out.routes")) {
            assertThat(SettledRoutes.parseFrom(in).getTimedOutNodeIdsList()).containsExactly("n2");
        }
    }

    @Test
    void readsATaskWithAnErrorCode() throws Exception {
        try (InputStream in = resource("error-reason.task")) {
            assertThat(Task.parseFrom(in).getStatus().getErrorReason())
                    .isEqualTo(ErrorReason.newBuilder().setCode(Code.SECRET_REMOVED).setSubject("db").build());
        }
    }

    private static ContainerSpec container(ClusterState state, String service) {
        return state.serviceByName(service).flatMap(state::currentRevision).orElseThrow().getTask().getContainer();
    }

    private ClusterState readBackup(String name) throws IOException {
        Path file = directory.resolveSibling(name);
        try (InputStream in = resource(name)) {
            Files.write(file, in.readAllBytes());
        }
        BackupReader reader = BackupReader.open(file);
        try (InputStream content = reader.openContent(Optional.empty())) {
            return BackupContent.read(reader.header(), content);
        }
    }

    private void unpack(String name) throws IOException {
        try (ZipInputStream zip = new ZipInputStream(resource(name))) {
            for (ZipEntry entry = zip.getNextEntry(); entry != null; entry = zip.getNextEntry()) {
                Path target = directory.resolve(entry.getName());
                if (entry.isDirectory()) {
                    Files.createDirectories(target);
                } else {
                    Files.createDirectories(target.getParent());
                    Files.write(target, zip.readAllBytes());
                }
            }
        }
    }

    private static InputStream resource(String name) {
        return Objects.requireNonNull(ManagerStoredFormatsTest.class.getResourceAsStream("/stored/" + name));
    }
}
