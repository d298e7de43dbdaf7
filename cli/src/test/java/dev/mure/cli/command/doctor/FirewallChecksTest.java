package dev.mure.cli.command.doctor;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class FirewallChecksTest {

    @ParameterizedTest
    @CsvSource(textBlock = """
            inet, filter,    forward,        docker0,   nft
            inet, firewalld, filter_FORWARD, docker0,   ''
            inet, firewalld, filter_FORWARD, mure-shop, firewall-cmd
            ip,   filter,    FORWARD,        docker0,   ''
            ip,   filter,    FORWARD,        mure-shop, iptables
            """)
    void reportsADroppingChainUnlessTheFirstNetworkWillOpenIt(String family, String table, String chain, String bridge,
            String program) {
        String rules = """
                {"nftables": [{"table": {"family": "%1$s", "name": "%2$s"}},
                 {"chain": {"family": "%1$s", "table": "%2$s", "name": "%3$s", "hook": "forward", "policy": "drop"}}]}
                """.formatted(family, table, chain);
        FirewallChecks checks =
                new FirewallChecks(command -> command[0].equals("nft") ? rules : bridge + "   UP   10.64.4.1/18 \n");

        assertThat(checks.check()).extracting(diagnosis -> diagnosis.remedy().split(" ")[0]).containsExactly(program);
    }

    @ParameterizedTest
    @CsvSource({"forward, iptables -P FORWARD ACCEPT", "prerouting, systemctl restart docker"})
    void reportsTheBrokenStatesOfTheNftablesBackend(String hook, String remedy) {
        String rules = """
                {"nftables": [{"table": {"family": "ip", "name": "filter"}}, {"table": {"family": "ip", "name": "docker-bridges"}},
                 {"chain": {"family": "ip", "table": "filter", "name": "FORWARD", "hook": "forward", "policy": "drop"}},
                 {"chain": {"family": "ip", "table": "docker-bridges", "name": "base", "hook": "%s", "policy": "accept"}}]}
                """.formatted(hook);

        assertThat(new FirewallChecks(command -> command[0].equals("nft") ? rules : "").check())
                .extracting(Diagnosis::remedy).containsExactly(remedy);
    }

    @Test
    void saysThatItCouldNotReadTheRules(@TempDir Path root) {
        assertThat(FirewallChecks.onHost(root).check())
                .containsExactly(Diagnosis.skipped("firewall", "forward chains; nft is not installed"));
    }
}
