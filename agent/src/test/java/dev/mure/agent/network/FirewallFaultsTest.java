package dev.mure.agent.network;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.runtime.docker.DockerNetworks.BridgeInfo;
import dev.mure.node.firewall.ChainName;
import dev.mure.node.firewall.ForwardChains;
import dev.mure.node.firewall.Ruleset;
import dev.mure.v1.HostCondition;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the detection of firewall faults with the real {@code nft} and {@code iptables}, in an empty namespace. */
@Tag("long")
@Tag("networks")
class FirewallFaultsTest {

    private static final String NAMESPACE = "mure-firewall-" + ProcessHandle.current().pid();
    private static final BridgeInfo DEFAULT_BRIDGE = new BridgeInfo("docker0", true, true);

    private static final String NFTABLES_BACKEND = """
            nft 'table ip docker-bridges { chain filter-FORWARD { type filter hook forward priority filter; }
                chain nat-POSTROUTING { type nat hook postrouting priority srcnat; }
            }'""";

    private final CommandRunner host = HostCommandRunner.inNamespace(NAMESPACE);

    @BeforeAll
    static void requireRootAndTools() {
        boolean available = System.getProperty("user.name").equals("root")
                && Stream.of("ip", "nft", "iptables-nft").allMatch(HostCommandRunner.onHost()::isInstalled);
        assumeTrue(available || System.getProperty("mure.docker", "").equals("required"),
                "needs root, nftables and iptables");
    }

    @BeforeEach
    void createHost() throws Exception {
        String _ = HostCommandRunner.onHost().run("ip", "netns", "add", NAMESPACE);
        shell("ip link add docker0 type bridge");
    }

    @AfterEach
    void deleteHost() throws Exception {
        String _ = HostCommandRunner.onHost().run("ip", "netns", "del", NAMESPACE);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            false | policy accept
            true  | policy drop
            true  | policy drop; ct state established,related accept; iifname "docker0" accept; oifname "br-*" accept
            true  | policy drop; ct state vmap { established : accept, invalid : drop }; ct status dnat accept
            true  | policy drop; ip protocol icmp accept; tcp dport 80 accept; ip6 saddr != ::1 accept
            true  | policy drop; iifname "mure-wg" accept; oifname "mure-wg" accept
            true  | policy drop; ip saddr 172.16.0.0/12 accept
            true  | policy drop; iifname @lan accept
            true  | policy drop; goto empty; accept
            true  | limit rate 1/second log; jump empty; counter reject
            true  | iifname "mure-*" drop; accept
            false | policy drop; iifname "mure-*" accept
            false | policy drop; iifname != "eth0" accept
            false | policy drop; iifname != @lan jump allow
            false | policy drop; ip saddr { 10.0.0.0/8, 192.168.0.0/16 } accept
            false | policy drop; ip saddr @addresses accept
            false | policy drop; meta mark & 0x2000000 == 0x2000000 accept
            false | policy drop; ct state vmap { new : jump allow }
            false | policy drop; jump empty; accept
            false | ip saddr @addresses drop; ct state invalid drop; iifname "eth0" drop; tcp dport 25 reject
            """)
    void tracesAnNftablesChain(boolean drops, String rules) throws Exception {
        String _ = host.run("""
                table inet own {
                 set lan { type ifname; elements = { "eth1" }; }
                 set addresses { type ipv4_addr; }
                 chain empty { }
                 chain allow { accept; }
                 chain forward { type filter hook forward priority 0; %s; }
                }
                """.formatted(rules), List.of("nft", "-f", "-"));
        assertVerdict(drops, new ChainName("inet", "own", "forward"));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            false | -P FORWARD DROP; -N DOCKER-USER; -A FORWARD -j DOCKER-USER
            true  | -P FORWARD DROP; -A FORWARD -m conntrack --ctstate RELATED,ESTABLISHED -j ACCEPT
            false | -P FORWARD DROP; -A FORWARD -i mure-+ -m conntrack --ctstate NEW -j ACCEPT
            true  | -N DOCKER-USER; -A FORWARD -j LOG; -A FORWARD -j REJECT; -A FORWARD -j DOCKER-USER
            """)
    void tracesTheChainOfIptables(boolean drops, String changes) throws Exception {
        shell("iptables-nft " + changes.replace(";", "; iptables-nft"));
        assertVerdict(drops, ChainName.IPTABLES_FORWARD);
    }

    @Test
    void ignoresIpv6AndMuresOwnTable() throws Exception {
        shell("ip6tables-nft -P FORWARD DROP");
        String _ = host.run(OverlayFirewall.example().render(), List.of("nft", "-f", "-"));
        assertThat(droppingChains()).isEmpty();
    }

    private void assertVerdict(boolean drops, ChainName chain) throws Exception {
        if (drops) {
            assertThat(droppingChains()).containsExactly(chain);
            shell(chain.acceptCommand().replace("iptables", "iptables-nft"));
        }
        assertThat(droppingChains()).isEmpty();
    }

    private List<ChainName> droppingChains() throws Exception {
        return ForwardChains.findDropping(Ruleset.read(host::run), "mure-wg", Map.of("mure-shop", "10.64.4.1"));
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            iptables-nft,    nft flush ruleset,      true
            iptables-nft,    iptables-nft -F,        true
            iptables-nft,    iptables-nft -t nat -F, true
            iptables-legacy, nft flush ruleset,      false
            iptables-legacy, iptables-legacy -F,     true
            """)
    void detectsAFlushEvenIfItPrecedesTheAgent(String iptables, String flush, boolean missing) throws Exception {
        assumeTrue(host.run(iptables + " -t nat -S || true", List.of("sh")).contains("PREROUTING"),
                "the kernel does not support " + iptables);
        shell("""
                %1$s -t nat -N DOCKER; %1$s -t nat -A PREROUTING -j DOCKER
                %1$s -N DOCKER-USER; %1$s -A FORWARD -j DOCKER-USER
                """.formatted(iptables));
        assertThat(areMissing(engineWith(DEFAULT_BRIDGE))).isFalse();
        shell(flush);
        assertThat(areMissing(engineWith(DEFAULT_BRIDGE))).isEqualTo(missing);
    }

    @Test
    void expectsNoRulesOfAnEngineThatIsStoppedOrElsewhereOrHasIptablesOff() throws Exception {
        assertThat(areMissing(new EngineRules(host, () -> {
            throw new ContainerRuntimeException(ContainerRuntimeException.Kind.INFRASTRUCTURE, "stopped");
        }))).isFalse();
        assertThat(areMissing(engineWith(new BridgeInfo("elsewhere0", true, true)))).isFalse();
        assertThat(areMissing(engineWith(new BridgeInfo("docker0", true, false)))).isFalse();
    }

    @Test
    void withoutADefaultBridgeExpectsOnlyRulesThatItHasSeen() throws Exception {
        EngineRules rules = engineWith(new BridgeInfo("docker0", false, true));
        assertThat(areMissing(rules)).isFalse();
        shell(NFTABLES_BACKEND);
        assertThat(areMissing(rules)).isFalse();
        shell("nft flush ruleset");
        assertThat(areMissing(rules)).isTrue();
    }

    @Test
    void reportsAFaultAtTheSecondCheckAndItsRepairAtTheFirst() throws Exception {
        NetworkMonitor monitor = new NetworkMonitor(host, "mure-wg", () -> List.of(DEFAULT_BRIDGE));
        var _ = monitor.check(Optional.empty(), List.of(), 0);
        assertThat(monitor.conditions()).isEmpty();
        var _ = monitor.check(Optional.empty(), List.of(), 0);
        assertThat(monitor.conditions()).singleElement().matches(HostCondition::hasEngineRulesMissing);
        shell(NFTABLES_BACKEND);
        var _ = monitor.check(Optional.empty(), List.of(), 0);
        assertThat(monitor.conditions()).isEmpty();
    }

    /** The engine recreates its table for the next container, but not the chains. */
    @Test
    void aFlushOfTheNftablesBackendIsStillReportedAfterAContainerHasStarted() throws Exception {
        shell(NFTABLES_BACKEND);
        assertThat(areMissing(engineWith(DEFAULT_BRIDGE))).isFalse();

        shell("nft flush ruleset; nft 'table ip docker-bridges { chain raw-PREROUTING { ip daddr 172.17.0.2 drop; }; }'");

        assertThat(areMissing(engineWith(DEFAULT_BRIDGE))).isTrue();
        assertThat(Ruleset.read(host::run).hasEmptyDockerBackend()).isTrue();
    }

    @ParameterizedTest
    @CsvSource({"true, -L", "true, -A FORWARD -m conntrack --ctstate ESTABLISHED -j ACCEPT",
        "false, -A FORWARD -i docker0 -o ens3 -j ACCEPT", "false, -A DOCKER-USER -s 172.17.0.0/16 -j ACCEPT"})
    void findsTheDropPolicyThatAChangeToTheNftablesBackendLeaves(boolean drops, String ownRule) throws Exception {
        shell("iptables-nft -P FORWARD DROP; iptables-nft -N DOCKER-USER; iptables-nft -A FORWARD -j DOCKER-USER");
        shell("iptables-nft " + ownRule);
        shell("iptables-nft -I DOCKER-USER -m mark --mark %1$s/%1$s -j ACCEPT".formatted(MarkRule.MARK));
        assertThat(ForwardChains.dropsOutbound(Ruleset.read(host::run))).as("with the iptables backend").isFalse();
        NetworkMonitor monitor = new NetworkMonitor(host, "mure-wg", () -> List.of(DEFAULT_BRIDGE));

        shell(NFTABLES_BACKEND);

        var _ = monitor.check(Optional.empty(), List.of(), 0);
        var _ = monitor.check(Optional.empty(), List.of(), 0);
        assertThat(monitor.conditions()).hasSize(drops ? 1 : 0)
                .allMatch(found -> found.getDroppingChain().getOutbound());
        shell(ForwardChains.OUTBOUND_REPAIR.replace("iptables", "iptables-nft"));
        var _ = monitor.check(Optional.empty(), List.of(), 0);
        assertThat(monitor.conditions()).isEmpty();
    }

    private EngineRules engineWith(BridgeInfo bridge) {
        return new EngineRules(host, () -> List.of(bridge));
    }

    private boolean areMissing(EngineRules rules) throws Exception {
        return rules.areMissing(Ruleset.read(host::run));
    }

    private void shell(String script) throws Exception {
        String _ = host.run(script, List.of("sh", "-e"));
    }
}
