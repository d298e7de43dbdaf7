package dev.mure.cli.command.names;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.cli.process.ExitCode;
import dev.mure.cli.testing.CliRun;
import dev.mure.cli.testing.TestWithManager;
import dev.mure.v1.ListServicesResponse;
import dev.mure.v1.ListStacksResponse;
import dev.mure.v1.StackView;
import java.io.IOException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the hints after a near miss, and the names that completion offers. */
class ObjectNamesTest extends TestWithManager {

    @BeforeEach
    void stubNames() {
        ListServicesResponse.Builder services = ListServicesResponse.newBuilder();
        for (String name : List.of("shop_web", "shop_db", "blog_web", "proxy")) {
            services.addServicesBuilder().getSpecBuilder().setName(name);
        }
        manager.respond("ListServices", services.build());
        ListStacksResponse.Builder stacks = ListStacksResponse.newBuilder();
        List.of("shop", "blog", "$(id)").forEach(name -> stacks.addStacks(StackView.newBuilder().setName(name)));
        manager.respond("ListStacks", stacks.build());
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '~', textBlock = """
            service history db      | ListRevisions        | (did you mean 'shop_db'?)
            service history web     | ListRevisions        | (did you mean 'blog_web' or 'shop_web'?)
            service history porxy   | ListRevisions        | (did you mean 'proxy'?)
            service history shop    | ListRevisions        | (shop is a stack: did you mean 'shop_db' or 'shop_web'?)
            service rm db           | RemoveService        | (did you mean 'shop_db'?)
            service scale db=2      | GetService           | (did you mean 'shop_db'?)
            service restart db      | GetService           | (did you mean 'shop_db'?)
            explain db.1            | Explain              | (did you mean 'shop_db.1'?)
            stack history shpo      | ListStackDeployments | (did you mean 'shop'?)
            service history nothing | ListRevisions        | ~~
            service history proxy   | ListRevisions        | ~~
            """)
    void aNearMissGetsASuggestion(String command, String method, String hint) {
        manager.reject(method, 404, "not_found", "not found");

        assertThat(mure(command.split(" ")))
                .isEqualTo(new CliRun(ExitCode.FAILURE, "", ("mure: not found " + hint).strip() + "\n"));
    }

    @Test
    void servicePsAddsItsSuggestionToDockersMessage() {
        manager.reject("ListTasks", 404, "not_found", "not found");

        assertThat(mure("service", "ps", "db").err()).contains("no such service: db (did you mean 'shop_db'?)");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            service logs -f     | blog_web proxy shop_db shop_web
            service rm shop_web | blog_web proxy shop_db shop_web
            stack ps            | blog shop
            rollout status      | blog blog_web proxy shop shop_db shop_web
            service update web  | ''
            service logs --tail | ''
            exec shop_web       | ''
            network create      | ''
            node inspect        | ''
            bogus               | ''
            """)
    void completionOffersTheNamesThatMayFollow(String typed, String names) {
        CliRun run = mure(("completion names -- " + typed).split(" "));

        assertThat(run.err()).isEmpty();
        assertThat(String.join(" ", run.out().lines().toList())).isEqualTo(names);
    }

    @Test
    @Timeout(60)
    void completionGivesUpOnAManagerThatDoesNotRespond() throws IOException {
        try (ServerSocketChannel silent = ServerSocketChannel.open(StandardProtocolFamily.UNIX)) {
            silent.bind(UnixDomainSocketAddress.of(directory.resolve("silent.sock")));

            assertThat(mure("completion", "names", "--", "-H", "unix://" + directory.resolve("silent.sock"), "stack",
                    "ps"))
                    .isEqualTo(new CliRun(ExitCode.OK, "", ""));
        }
    }
}
