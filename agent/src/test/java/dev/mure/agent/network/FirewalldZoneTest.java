package dev.mure.agent.network;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests {@link FirewalldZone} against `nft` output recorded with firewalld 2.5. */
class FirewalldZoneTest {

    private final Machine machine = new Machine();
    private final FirewalldZone zone = new FirewalldZone(machine, List.of("mure-wg", "mure-ports"));

    @Test
    void interfacesAreInAZoneAgainAfterEachReload() throws Exception {
        machine.rules = "table inet firewalld { # progname firewalld\n\tflags owner,persist\n}\n";
        zone.addInterfaces();
        assertThat(machine.calls).containsExactly("--zone=trusted --change-interface=mure-wg",
                "--zone=trusted --change-interface=mure-ports");

        machine.calls.clear();
        machine.rules = "\t\tiifname \"mure-wg\" jump filter_IN_trusted_to_HOST\n";
        zone.addInterfaces();
        assertThat(machine.calls).containsExactly("--zone=trusted --change-interface=mure-ports");

        machine.calls.clear();
        zone.removeInterfaces();
        assertThat(machine.calls).containsExactly("--zone=trusted --remove-interface=mure-wg");
    }

    @Test
    void firewalldThatDoesNotRunIsLeftAlone() throws Exception {
        zone.addInterfaces();
        zone.removeInterfaces();
        assertThat(machine.calls).isEmpty();
    }

    private static final class Machine implements CommandRunner {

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
