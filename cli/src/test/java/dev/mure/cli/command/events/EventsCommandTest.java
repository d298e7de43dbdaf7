package dev.mure.cli.command.events;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Timestamp;
import dev.mure.cli.process.ExitCode;
import dev.mure.cli.testing.CliRun;
import dev.mure.cli.testing.StubHttpManager;
import dev.mure.cli.testing.TestWithManager;
import dev.mure.v1.Event;
import dev.mure.v1.Label;
import dev.mure.v1.WatchEventsRequest;
import dev.mure.v1.WatchEventsResponse;
import java.io.IOException;
import java.time.Instant;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class EventsCommandTest extends TestWithManager {

    private static WatchEventsResponse scaled(long index, String replicas) {
        return WatchEventsResponse.newBuilder()
                .setIndex(index)
                .addEvents(Event.newBuilder()
                        .setIndex(index)
                        .setAt(Timestamp.newBuilder().setSeconds(1_700_000_000L).setNanos(5))
                        .setType("service")
                        .setAction("update")
                        .setId("svc1")
                        .addAttributes(Label.newBuilder().setKey("name").setValue("web"))
                        .addAttributes(Label.newBuilder().setKey("replicas.new").setValue(replicas)))
                .build();
    }

    private WatchEventsRequest sentRequest(int index) throws IOException {
        byte[] body = manager.bodies("WatchEvents").get(index);
        return WatchEventsRequest.parseFrom(Arrays.copyOfRange(body, 5, body.length));
    }

    @Test
    void printsEventsLikeDocker() {
        manager.respond("WatchEvents",
                StubHttpManager.stream(List.of(WatchEventsResponse.getDefaultInstance(), scaled(7, "3")), "{}"));
        String time = DateTimeFormatter.ofPattern("yyyy-MM-dd'T'HH:mm:ss")
                .format(Instant.ofEpochSecond(1_700_000_000L).atZone(ZoneId.systemDefault()));
        CliRun run = mure("events");
        assertThat(run.exitCode()).isEqualTo(ExitCode.OK);
        assertThat(run.out()).startsWith(time + ".000000005")
                .endsWith(" service update svc1 (name=web, replicas.new=3)\n").hasLineCount(1);
        assertThat(mure("events", "--format", "json").out()).isEqualTo(
                "{\"Type\":\"service\",\"Action\":\"update\",\"Actor\":{\"ID\":\"svc1\",\"Attributes\":"
                        + "{\"name\":\"web\",\"replicas.new\":\"3\"}},\"scope\":\"swarm\",\"time\":1700000000,"
                        + "\"timeNano\":1700000000000000005}\n");
        assertThat(mure("events", "--format", "{{.Action}} {{.Actor.Attributes.name}} {{.Scope}} {{.TimeNano}}").out())
                .isEqualTo("update web swarm 1700000000000000005\n");
    }

    @Test
    void resumesABrokenStream() throws Exception {
        List<StubHttpManager.Response> responses = List.of(
                StubHttpManager.stream(List.of(WatchEventsResponse.newBuilder().setIndex(4).build()), ""),
                StubHttpManager.stream(List.of(scaled(7, "3")), "{\"error\":{\"code\":\"unavailable\"}}"),
                StubHttpManager.stream(List.of(scaled(9, "4")), "{}"));
        AtomicInteger next = new AtomicInteger();
        manager.respond("WatchEvents", (out, in) -> responses.get(next.getAndIncrement()).send(out, in));

        assertThat(mure("events", "--since", "1700000000", "--filter", "type=service", "--format",
                "{{index .Actor.Attributes \"replicas.new\"}}")).isEqualTo(new CliRun(ExitCode.OK, "3\n4\n", ""));

        assertThat(sentRequest(0)).isEqualTo(WatchEventsRequest.newBuilder()
                .setSince(Timestamp.newBuilder().setSeconds(1_700_000_000L))
                .addFilters(Label.newBuilder().setKey("type").setValue("service"))
                .build());
        assertThat(sentRequest(1).getAfterIndex()).isEqualTo(4);
        assertThat(sentRequest(2).getAfterIndex()).isEqualTo(7);
    }

    @ParameterizedTest
    @CsvSource({"gap ok, earlier events may be missing", "stale ok, ''", "ok stale, newer events may be missing",
        "stale stale ok, newer events may be missing", "stale stale stale stale stale ok, newer events may be missing"})
    void warnsOfMissingEventsButNotOfAnElection(String responses, String warning) {
        manager.respond("WatchEvents", StubHttpManager.stream(Arrays.stream(responses.split(" "))
                .map(kind -> WatchEventsResponse.newBuilder().setGap(kind.equals("gap"))
                        .setStale(kind.equals("stale")).build())
                .toList(), "{}"));

        CliRun run = mure("events");

        assertThat(run.exitCode()).isEqualTo(ExitCode.OK);
        assertThat(run.err()).contains(warning).hasLineCount(warning.isEmpty() ? 0 : 1);
    }

    @Test
    void reportsWhyEventsAreUnavailable() {
        manager.respond("WatchEvents", StubHttpManager.stream(List.of(),
                "{\"error\":{\"code\":\"failed_precondition\",\"message\":\"events: needs a newer version on m2\"}}"));
        assertThat(mure("events"))
                .isEqualTo(new CliRun(ExitCode.FAILURE, "", "mure: events: needs a newer version on m2\n"));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', value = {
        "--until later|invalid value \"later\" for --until: expected a time such as",
        "--filter colour=red|unknown filter \"colour\" (valid filters: type, event, scope,",
        "--format {{.Colour}}|invalid template in --format: no field .Colour (there are: .Type, .Action,",
        "web|unexpected argument \"web\""})
    void rejectsInvalidInput(String arguments, String message) {
        CliRun run = mure(("events " + arguments).split(" "));
        assertThat(run.exitCode()).isEqualTo(ExitCode.WRONG_USAGE);
        assertThat(run.err()).startsWith("mure: " + message);
    }
}
