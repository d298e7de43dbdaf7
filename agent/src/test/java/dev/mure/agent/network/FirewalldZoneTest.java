package dev.mure.agent.network;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests {@link FirewalldZone} against excerpts of the table of firewalld 2.5. */
class FirewalldZoneTest {

    private final FakeHost host = new FakeHost();
    private final FirewalldZone zone = new FirewalldZone(host, List.of("mure-wg", "mure-ports"));

    @Test
    void addsInterfacesToTheZoneAgainAfterAReload() throws Exception {
        host.rules = """
                {"nftables": [{"table": {"family": "inet", "name": "firewalld", "flags": ["owner", "persist"]}}]}""";
        zone.addInterfaces();
        assertThat(host.calls).containsExactly("--zone=trusted --change-interface=mure-wg",
                "--zone=trusted --change-interface=mure-ports");

        host.calls.clear();
        host.rules = """
                {"nftables": [{"rule": {"expr": [
                  {"match": {"op": "==", "left": {"meta": {"key": "iifname"}}, "right": "mure-wg"}},
                  {"jump": {"target": "filter_IN_trusted_to_HOST"}}]}}]}""";
        zone.addInterfaces();
        assertThat(host.calls).containsExactly("--zone=trusted --change-interface=mure-ports");

        host.calls.clear();
        zone.removeInterfaces();
        assertThat(host.calls).containsExactly("--zone=trusted --remove-interface=mure-wg");
    }

    @Test
    void doesNothingIfFirewalldIsNotRunning() throws Exception {
        zone.addInterfaces();
        zone.removeInterfaces();
        assertThat(host.calls).isEmpty();
    }

    private static final class FakeHost implements CommandRunner {

        private final List<String> calls = new ArrayList<>();
        private String rules = "";

        @Override
        public String run(String input, List<String> command) throws IOException {
            if (command.getFirst().equals("firewall-cmd")) {
                calls.add(String.join(" ", command.subList(1, command.size())));
                return "success\n";
            }
            if (rules.isEmpty()) {
                throw new IOException("nft list table inet firewalld: Error: No such file or directory");
            }
            return rules;
        }

        @Override
        public boolean isInstalled(String program) {
            return true;
        }
    }
}
