package dev.mure.agent.network;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests which networking prerequisite is reported missing, given a host's capabilities, executables and files. */
class NetworkCapabilityProbeTest {

    @TempDir
    private Path root;

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            000001ffffffffff | ip nft wg              | sys/module/wireguard          |
            000001ffffffffff | ip nft wg              | lib/modules/6.1/modules.dep   |
            000001ffffffffff | ip nft wg wireguard-go | dev/net/tun                   |
            0000000000000000 | ip nft wg              | sys/module/wireguard          | the agent does not run as root
            000001ffffffffff | ip wg                  | sys/module/wireguard          | nft is missing: install the package nftables
            000001ffffffffff | ip nft                 | sys/module/wireguard          | wg is missing: install the package wireguard-tools
            000001ffffffffff | ip nft wg              | dev/net/tun                   | the kernel has no WireGuard: install the package wireguard-go
            000001ffffffffff | ip nft wg wireguard-go | nothing                       | the kernel has no WireGuard, and without /dev/net/tun wireguard-go can't take its place
            """)
    void saysWhatAMachineLacks(String rights, String programs, String file, String trouble) throws Exception {
        write("proc/self/status", "Name:\tjava\nCapEff:\t" + rights + "\n");
        write("proc/sys/kernel/osrelease", "6.1\n");
        write(file, "kernel/drivers/net/wireguard/wireguard.ko.xz: \n");
        assertThat(new NetworkCapabilityProbe(root, new Programs(List.of(programs.split(" ", -1)))).findProblem()
                .orElse(null))
                .isEqualTo(trouble);
    }

    /** The error is that of Ubuntu 20.04, which has all the required executables. */
    @Test
    void aMachineIsTriedUntilItsKernelTakesOurRules() throws Exception {
        write("proc/self/status", "CapEff:\t000001ffffffffff\n");
        write("sys/module/wireguard", "");
        Programs machine = new Programs(List.of("ip", "nft", "wg"));
        NetworkCapabilityProbe abilities = new NetworkCapabilityProbe(root, machine);
        machine.refusal = "nft: /dev/stdin:11:43-50: Error: concatenated types not supported in interval sets";
        assertThat(abilities.findProblem())
                .contains("the kernel or nftables is too old for the network rules: " + machine.refusal);
        machine.refusal = "";
        assertThat(abilities.findProblem()).isEmpty();
        machine.refusal = "not asked any more";
        assertThat(abilities.findProblem()).isEmpty();
    }

    private void write(String file, String content) throws IOException {
        Files.createDirectories(root.resolve(file).getParent());
        Files.writeString(root.resolve(file), content);
    }

    private static final class Programs implements CommandRunner {

        private final List<String> present;
        private String refusal = "";

        Programs(List<String> present) {
            this.present = present;
        }

        @Override
        public String run(String input, List<String> command) throws IOException {
            assertThat(command).as("only tries").startsWith("nft", "--check");
            assertThat(input).contains("table ip mure");
            if (!refusal.isEmpty()) {
                throw new IOException(refusal);
            }
            return "";
        }

        @Override
        public boolean isInstalled(String program) {
            return present.contains(program);
        }
    }
}
