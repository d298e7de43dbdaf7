package dev.mure.cli.command.notify;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.TextFormat;
import dev.mure.cli.process.ExitCode;
import dev.mure.cli.testing.CliRun;
import dev.mure.cli.testing.TestWithManager;
import dev.mure.v1.AddReceiverRequest;
import dev.mure.v1.AddReceiverResponse;
import dev.mure.v1.GetSwarmStatusResponse;
import dev.mure.v1.ListReceiversResponse;
import dev.mure.v1.Receiver;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class NotifyCommandsTest extends TestWithManager {
    @Test
    void addsAReceiverFromAFile() throws IOException {
        manager.respond("GetSwarmStatus", GetSwarmStatusResponse.getDefaultInstance());
        manager.respond("AddReceiver", AddReceiverResponse.getDefaultInstance());
        Path file = Files.writeString(directory.resolve("url"), "https://a.test/secret\r\n");

        assertThat(mure("notify", "add", "--format", "slack", "--include-output", "ops", file.toString()))
                .isEqualTo(new CliRun(ExitCode.OK, "ops\n", ""));

        assertThat(AddReceiverRequest.parseFrom(manager.bodies("AddReceiver").getLast()).toBuilder().clearRequest()
                .build())
                .isEqualTo(AddReceiverRequest.newBuilder().setName("ops").setFormat(Receiver.Format.SLACK)
                        .setUrl("https://a.test/secret").setIncludeOutput(true).build());
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            ops https://a.test/secret | give it in a file or on standard input
            ops a.test/secret         | the URL's file can't be read
            ops                       | standard input is empty
            --format mail ops         | json, slack, ntfy or heartbeat
            """)
    void rejectsBadArgumentsWithoutQuotingAUrl(String arguments, String error) {
        assertThat(mure(("notify add " + arguments).split(" ", -1)).err()).contains(error)
                .doesNotContain("a.test/secret");
    }

    @Test
    void listsReceiversWithTheirProblems() throws IOException {
        manager.respond("ListReceivers", TextFormat.parse("""
                now { seconds: 7200 }
                receivers { name: 'chat' queued: 3 receiver { format: SLACK delivered_at {}
                  failure { error: 'HTTP 503' since { seconds: 6900 } } } }
                receivers { name: 'alive' receiver { format: HEARTBEAT } }
                """, ListReceiversResponse.class));

        assertThat(mure("notify", "ls").out().lines().map(line -> line.strip().replaceAll(" {2,}", " | ")))
                .containsExactly("NAME | FORMAT | OUTPUT | QUEUED | LAST MESSAGE | PROBLEM",
                        "chat | slack | no | 3 | 2 hours ago | HTTP 503 (since 5 minutes ago)",
                        "alive | heartbeat | no | 0");
    }
}
