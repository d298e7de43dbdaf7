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
    void reportsTheMissingPrerequisite(String capabilities, String programs, String file, String expectedProblem)
            throws Exception {
        write("proc/self/status", "Name:\tjava\nCapEff:\t" + capabilities + "\n");
        write("proc/sys/kernel/osrelease", "6.1\n");
        write(file, "kernel/drivers/net/wireguard/wireguard.ko.xz: \n");
        assertThat(new NetworkCapabilityProbe(root, new FakeHost(List.of(programs.split(" ", -1)))).findProblem()
                .orElse(null))
                .isEqualTo(expectedProblem);
    }

    /** The error is that of Ubuntu 20.04, which has all the required executables. */
    @Test
    void probesAgainUntilTheKernelAcceptsTheRules() throws Exception {
        write("proc/self/status", "CapEff:\t000001ffffffffff\n");
        write("sys/module/wireguard", "");
        FakeHost host = new FakeHost(List.of("ip", "nft", "wg"));
        NetworkCapabilityProbe probe = new NetworkCapabilityProbe(root, host);
        host.nftError = "nft: /dev/stdin:11:43-50: Error: concatenated types not supported in interval sets";
        assertThat(probe.findProblem())
                .contains("the kernel or nftables is too old for the network rules: " + host.nftError);
        host.nftError = "";
        assertThat(probe.findProblem()).isEmpty();
        host.nftError = "not asked any more";
        assertThat(probe.findProblem()).isEmpty();
    }

    private void write(String file, String content) throws IOException {
        Files.createDirectories(root.resolve(file).getParent());
        Files.writeString(root.resolve(file), content);
    }

    private static final class FakeHost implements CommandRunner {

        private final List<String> installed;
        private String nftError = "";

        FakeHost(List<String> installed) {
            this.installed = installed;
        }

        @Override
        public String run(String input, List<String> command) throws IOException {
            assertThat(command).as("dry run only").startsWith("nft", "--check");
            assertThat(input).contains("table ip mure");
            if (!nftError.isEmpty()) {
                throw new IOException(nftError);
            }
            return "";
        }

        @Override
        public boolean isInstalled(String program) {
            return installed.contains(program);
        }
    }
}
