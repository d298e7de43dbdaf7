package dev.mure.manager.planning.explain.network;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import dev.mure.manager.api.peer.AgentReport;
import dev.mure.manager.planning.Scenario;
import dev.mure.manager.planning.explain.Explanations;
import dev.mure.manager.planning.explain.model.ManagerObservations;
import dev.mure.v1.Explanation;
import dev.mure.v1.HostCondition;
import dev.mure.v1.Mutation;
import dev.mure.v1.NodeDescription;
import dev.mure.v1.ReportRequest;
import dev.mure.v1.SessionOpened;
import java.util.List;
import org.junit.jupiter.api.Test;

class NetworkCausesTest {

    private static final HostCondition FLUSHED = HostCondition.newBuilder()
            .setEngineRulesMissing(HostCondition.EngineRulesMissing.getDefaultInstance()).build();

    private final Scenario cluster =
            Scenario.nodes(3).joinMesh("n1").joinMesh("n2").joinMesh("n3").createNetwork("shop", "10.80.0.0/18");

    @Test
    void namesTheNodeThatReachesNoOther() {
        cluster.reportConditions("n1", unreachable("n2")).reportConditions("n2", unreachable("n1", "n3"))
                .reportConditions("n3", unreachable("n2"));

        assertThat(explain()).singleElement().satisfies(finding -> {
            assertThat(finding.getCause()).isEqualTo("udp-blocked");
            assertThat(finding.getSummary()).startsWith("7373/udp is blocked between n2 and n1, n3:");
            assertThat(finding.getDetailsList()).hasSize(1);
        });
    }

    @Test
    void reportsOneFindingIfNoNodeReachesAnother() {
        cluster.reportConditions("n1", unreachable("n2", "n3")).reportConditions("n2", unreachable("n1", "n3"))
                .reportConditions("n3", unreachable("n1", "n2"));

        assertThat(explain()).extracting(Explanation::getSummary).singleElement().asString()
                .contains("among n1, n2, n3:");
    }

    @Test
    void acceptsAOneSidedReportOnceBothNodesHaveBeenConnectedForAWhile() {
        cluster.reportConditions("n1", unreachable("n2"));
        assertThat(explain()).isEmpty();
        cluster.advance(30_000);
        assertThat(explain()).hasSize(1);
        cluster.nodeDown("n2");
        openSession("n2", "");
        assertThat(explain()).as("n2 has just returned").isEmpty();
        cluster.advance(30_000);
        openSession("n2", "restarted");
        assertThat(explain()).as("n2 may have rebooted").isEmpty();
    }

    @Test
    void keepsAOneSidedFindingWhileAgentsReplaceTheirSessions() {
        cluster.reportConditions("n1", unreachable("n2")).advance(30_000);

        for (String node : List.of("n1", "n2", "n2")) {
            cluster.agentExited(node).advance(100);
            openSession(node, "");
            assertThat(explain()).extracting(Explanation::getCause).containsExactly("udp-blocked");
        }
    }

    private void openSession(String nodeId, String process) {
        NodeDescription.Builder description = cluster.state().node(nodeId).orElseThrow().getDescription().toBuilder()
                .setProcess(process);
        ReportRequest report = ReportRequest.newBuilder()
                .setManagerId(cluster.state().node(nodeId).orElseThrow().getSession().getManagerId())
                .addOpened(SessionOpened.newBuilder().setNodeId(nodeId).setSessionId("at-" + cluster.now())
                        .setDescription(description))
                .build();
        cluster.commit(new AgentReport(report).decide(cluster.state(), cluster.now()).mutations().stream()
                .map(Mutation::toBuilder).toArray(Mutation.Builder[]::new));
    }

    @Test
    void ignoresNodesThatAreDownOrRemoved() {
        cluster.reportConditions("n1", unreachable("n2", "removed")).reportConditions("n2", unreachable("n1"), FLUSHED)
                .nodeDown("n2").advance(60_000);

        assertThat(explain()).extracting(Explanation::getCause).containsExactly("node-down");
    }

    @Test
    void groupsNodesByCauseUntilTheyAreRepaired() {
        cluster.reportConditions("n1", FLUSHED, dropping("filter")).reportConditions("n2", dropping("filter"))
                .reportConditions("n3", FLUSHED, dropping("firewalld"));

        assertThat(explain()).extracting(Explanation::getSummary).satisfiesExactly(
                summary -> assertThat(summary).contains("flushed on n1, n3:"),
                summary -> assertThat(summary).contains("'inet filter forward' on n1, n2 drops"),
                summary -> assertThat(summary).contains("'inet firewalld forward' on n3 drops"));
        assertThat(explain()).extracting(Explanation::getKey).doesNotHaveDuplicates();

        cluster.reportConditions("n1").reportConditions("n2").reportConditions("n3");
        assertThat(explain()).isEmpty();
    }

    @Test
    void reportsAFailingRepairAndAFullTableOfConnections() {
        cluster.reportConditions("n1", HostCondition.newBuilder()
                .setNetworkSetupFails(HostCondition.NetworkSetupFails.newBuilder().setError("nft: no memory")).build());
        cluster.reportConditions("n2", HostCondition.newBuilder()
                .setFullConntrackTable(HostCondition.FullConntrackTable.newBuilder().setMaxEntries(8192)).build());

        assertThat(explain()).extracting(Explanation::getCause, Explanation::getCommand).containsExactlyInAnyOrder(
                tuple("network-setup-fails", "mure doctor"),
                tuple("conntrack-full", "sysctl -w net.netfilter.nf_conntrack_max=16384"));
        assertThat(explain()).extracting(Explanation::getSummary)
                .contains("the agent of n1 can't set up its networks or published ports: nft: no memory");
    }

    @Test
    void advisesResettingAPolicyThatDropsOutboundTraffic() {
        cluster.reportConditions("n1", HostCondition.newBuilder()
                .setDroppingChain(HostCondition.DroppingChain.newBuilder().setOutbound(true)).build());

        assertThat(explain()).singleElement().returns("forwarding-blocked", Explanation::getCause)
                .returns("iptables -P FORWARD ACCEPT", Explanation::getCommand);
    }

    @Test
    void reportsUnreachableTunnelsOnceAndNotRightAfterAnOutage() {
        cluster.reportConditions("n1", noTunnelTo("n2", "removed")).reportConditions("n3", noTunnelTo("n2"));
        assertThat(explain()).isEmpty();

        cluster.advance(30_000);
        assertThat(explain()).extracting(Explanation::getSummary).singleElement().asString()
                .startsWith("7373/tcp of n2 can't be reached from n1, n3:");

        cluster.nodeDown("n2");
        assertThat(explain()).extracting(Explanation::getCause).containsExactly("node-down");
        openSession("n2", "");
        assertThat(explain()).isEmpty();
    }

    @Test
    void blamesAddressFamiliesOnlyForBrokenLinksBetweenThem() {
        cluster.report("n1", node -> node.setTrafficAddress("10.0.0.1:7373"))
                .report("n2", node -> node.setTrafficAddress("[fd00::2]:7373"));
        assertThat(explain()).as("the hosts may have both families").isEmpty();

        cluster.report("n1", node -> node.setTrafficAddress("10.0.0.1:7373").addConditions(unreachable("n2"))
                .addConditions(noTunnelTo("n2"))).advance(30_000);
        assertThat(explain()).extracting(Explanation::getSummary).singleElement().asString()
                .startsWith("n2 (IPv6) and n1 (IPv4) can't reach each other");

        cluster.report("n3", node -> node.setTrafficAddress("10.0.0.3:7373").addConditions(unreachable("n1")))
                .advance(30_000);
        assertThat(explain()).extracting(Explanation::getCause).containsExactly("address-families-differ",
                "udp-blocked");
    }

    private static HostCondition noTunnelTo(String... nodes) {
        return HostCondition.newBuilder()
                .setUnreachableTunnels(HostCondition.UnreachableTunnels.newBuilder().addAllNodeIds(List.of(nodes)))
                .build();
    }

    @Test
    void ignoresAConditionOfALaterRelease() {
        cluster.reportConditions("n1", HostCondition.getDefaultInstance());

        assertThat(explain()).isEmpty();
    }

    private List<Explanation> explain() {
        return new Explanations(cluster.state(), cluster.now(), ManagerObservations.HEALTHY).all();
    }

    private static HostCondition unreachable(String... nodes) {
        return HostCondition.newBuilder()
                .setUnreachablePeers(HostCondition.UnreachablePeers.newBuilder().addAllNodeIds(List.of(nodes))).build();
    }

    private static HostCondition dropping(String table) {
        return HostCondition.newBuilder().setDroppingChain(
                HostCondition.DroppingChain.newBuilder().setFamily("inet").setTable(table).setName("forward")).build();
    }
}
