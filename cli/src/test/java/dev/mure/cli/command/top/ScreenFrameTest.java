package dev.mure.cli.command.top;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.client.transport.ClusterSnapshot;
import dev.mure.v1.Cells;
import dev.mure.v1.ClusterSummary;
import dev.mure.v1.GetTrafficResponse;
import dev.mure.v1.ListDomainsResponse;
import dev.mure.v1.ListTasksResponse;
import dev.mure.v1.ServiceSummary;
import dev.mure.v1.TrafficVerdict;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the screen content for given key presses and terminal sizes. */
class ScreenFrameTest {

    private static final String COMMIT = "9fceb02d0ae598e95dc970b74767f19372d61af8";
    private static final Map<String, String> KEYS = Map.of("up", "\033[A", "down", "\033OB", "enter", "\r", "esc",
            "\033", "erase", "\177", "pgdn", "\033[6~", "pgup", "\033[5~", "tab", "\t", "ctrl-c", "\003", "f5",
            "\033[15~");

    /** Returns the view state after the key presses; empty if they quit the program. */
    private static Optional<ViewState> stateAfter(TopSnapshot snapshot, String keys, int rows, int columns) {
        Optional<ViewState> view = Optional.of(ViewState.INITIAL);
        for (String keyName : keys.split(" ", -1)) {
            for (KeyPress key : KeyPress.parse(KEYS.getOrDefault(keyName, keyName))) {
                view = view.flatMap(before -> new ScreenFrame(snapshot, before, rows, columns).handleKey(key));
            }
        }
        return view;
    }

    private static String screen(TopSnapshot snapshot, String keys, int rows, int columns) {
        return text(new ScreenFrame(snapshot, stateAfter(snapshot, keys, rows, columns).orElseThrow(), rows, columns)
                .lines());
    }

    private static String text(List<StyledLine> lines) {
        return lines.stream().map(line -> line.print(false) + '\n').collect(Collectors.joining());
    }

    private static String selectedRow(String screen) {
        return screen.lines().filter(line -> line.startsWith("▌")).map(line -> line.split(" +", -1)[1]).findFirst()
                .orElse("");
    }

    @Test
    void listsItemsThatNeedAttentionFirst() {
        assertThat(screen(SampleCluster.snapshot(), "", 23, 120)).isEqualTo("""
                2 things are broken, 1 is waiting for you.
                49 of 51 tasks running, on 1 of 2 nodes. In use: 2.2 GiB, 1.30 CPU, excluding w4 (it is down).

                ● Broken 2
                ▌ w4          node                                 down since 13:56
                ▌                                                  on w4, start the agent again
                  importer    ✗               0/1                  task: non-zero exit (1); crash loop: 12 restarts in a row
                                                                   | 530 Login incorrect

                ● Waiting for you 1
                  shop
                    checkout  ■□□             3/3                  canary: the first slots are done: promote or resume to continue

                ● Rolling out 1                     MEMORY    CPU
                  web         ■■◧□□           5/5  212 MiB   0.30  2 of 5 slots run web:1.10.0, about 2 min left
                                                                   web.3 runs on w1, min-healthy: 4s left

                ● Running 2                         MEMORY    CPU
                  db          ■               1/1    2 GiB   1.00  postgres:17
                  shop
                    api       ███████████▨  39/40                  api:4.2

                ↑↓ move  enter open  / search  n nodes  q quit
                """);
    }

    @Test
    void narrowScreenShowsExplanationsBelowAndCountsHiddenLines() {
        assertThat(screen(SampleCluster.snapshot(), "j", 12, 72)).isEqualTo("""
                2 things are broken, 1 is waiting for you.
                49 of 51 tasks running, on 1 of 2 nodes. In use: 2.2 GiB, 1.30 CPU,
                excluding w4 (it is down).

                ● Broken 2
                  w4          node
                    down since 13:56
                    on w4, start the agent again
                ▌ importer    ✗               0/1
                ▌   task: non-zero exit (1); crash loop: 12 restarts in a row
                ▌   | 530 Login incorrect
                ↑↓ move  enter open  / search  n nodes  q quit          ↓ 15 more lines
                """);
    }

    @Test
    void groupsByStackAndListsStoppedServicesLastWithin80Columns() {
        TopSnapshot snapshot = TopSnapshot.of(ClusterWatch.EMPTY.apply(SampleCluster.update("""
                whole: true
                cluster { services: 5 desired_tasks: 3 running_tasks: 3 nodes: 1 nodes_with_tasks: 1 }
                services { id: "1" name: "STACK_legacy" stack: "STACK" image: "app:1" group: GROUP_RUNS }
                services { id: "2" name: "STACK_notification-dispatcher" stack: "STACK" ONE_TASK
                  image: "registry.example.com/team/customer-portal-backend-for-notifications:COMMIT" }
                services { id: "3" name: "STACK_web" stack: "STACK" image: "app:COMMIT" ONE_TASK }
                services { id: "4" name: "redis" image: "redis:7" ONE_TASK }
                services { id: "5" name: "wiki_app" stack: "wiki" image: "wiki:2" group: GROUP_RUNS }
                """.replace("STACK", "customer-portal-production").replace("COMMIT", COMMIT)
                .replace("ONE_TASK", "group: GROUP_RUNS desired: 1 running: 1 cells { runs: 1 each: CELL_RUNS }"))),
                Duration.ZERO);

        assertThat(screen(snapshot, "j", 15, 80)).startsWith("""
                3 services are running, 2 are stopped.
                3 of 3 tasks running, on 1 of 1 node.

                ● Running 3
                  redis                      ■     1/1                  redis:7
                  customer-portal-production
                ▌   notification-dispatcher  ■     1/1                  9fceb02
                    web                      ■     1/1                  app:9fceb02

                ○ Stopped 2
                  customer-portal-production
                    legacy                   app:1
                  wiki
                    app                      wiki:2
                """);
    }

    @ParameterizedTest
    @CsvSource({"registry:5000/team/app:COMMIT@DIGEST, app:9fceb02", "app:main-COMMIT-arm64, app:main-9fceb02-arm64",
        "app:20310504031700123, app:20310504031700123", "registry:5000/app@DIGEST, app@3f2a9c1b7d4e"})
    void shortensHashesInImages(String image, String shown) {
        String reference = image.replace("COMMIT", COMMIT).replace("DIGEST", "sha256:" + "3f2a9c1b7d4e5a60".repeat(4));

        assertThat(TopText.shortImage(ServiceSummary.newBuilder().setImage(reference).build())).isEqualTo(shown);
    }

    @Test
    void listsNodesOnePerLineWorstFirst() {
        assertThat(screen(SampleCluster.snapshot(), "n", 10, 80)).isEqualTo("""
                2 things are broken, 1 is waiting for you.
                49 of 51 tasks running, on 1 of 2 nodes. In use: 2.2 GiB, 1.30 CPU, excluding
                w4 (it is down).

                Nodes 2                     TASKS   MEMORY    CPU  RESERVED
                ▌ w4  down     ▨                1                  0 of 24 GiB, 0 of 2 CPU
                  w1  ready    ██████████░░    48  2.2 GiB   1.30  8.6 of 24 GiB, 1.1 of 2 CPU

                Managers  ✗ m1 is unreachable  ● m2 leads  ○ m3
                ↑↓ move  enter open  / search  n services  q quit
                """);
    }

    @Test
    void serviceDetailsShowTasksWithTheirUsage() {
        TopSnapshot snapshot = SampleCluster.snapshot();
        snapshot = snapshot
                .with(snapshot.details().withTasks(Optional.of(SampleCluster.parse(ListTasksResponse.newBuilder(), """
                tasks { task { id: "t10" slot: 10 } service_name: "web" node_name: "w1" cell: CELL_OLDER }
                tasks { task { id: "t2" slot: 2 } service_name: "web" cell: CELL_WAITING }
                tasks { task { id: "history" slot: 2 } service_name: "web" node_name: "w4" }
                """).build())));

        assertThat(screen(snapshot, "/web enter", 11, 100)).isEqualTo("""
                web  ■■◧□□  5/5
                web:1.10.0, revision 2. In use: 2.2 GiB, 1.30 CPU, excluding w4 (it is down).

                2 of 5 slots run web:1.10.0, about 2 min left
                  web.3 runs on w1, min-healthy: 4s left

                Tasks 2    NODE   MEMORY    CPU
                ◌ web.2                          waiting for a node
                □ web.10   w1    1.5 MiB   0.00  on an older revision

                ↑↓ scroll  esc back  q quit
                """);
    }

    @Test
    void serviceDetailsShowDomainsTrafficAndTheVerdict() {
        ListDomainsResponse domains = SampleCluster.parse(ListDomainsResponse.newBuilder(), """
                now { seconds: 1000 }
                domains { url: "https://a.example" certificate { source: "internal" not_after { seconds: 260200 } } }
                domains {
                  url: "https://b.example" domain { redirect: "a.example" }
                  problem { message: "b.example has no DNS record" } next_attempt { seconds: 1300 }
                }
                """).build();
        GetTrafficResponse traffic = SampleCluster.parse(GetTrafficResponse.newBuilder(), """
                revisions { revision: 1 }
                revisions {
                  revision: 2 requests: 40 errors: 8 latency_p50 { nanos: 2250000 } latency_p90 { seconds: 2 }
                }
                missing_nodes: "w4"
                """).build();
        TrafficVerdict verdict = TrafficVerdict.newBuilder().setOutcome(TrafficVerdict.Outcome.ERRORS)
                .setSummary("revision 2 gave 8 of 8 errors").build();
        TopSnapshot snapshot = SampleCluster.snapshot();
        snapshot = snapshot.with(snapshot.details()
                .withDomains(Optional.of(new DomainDetails(domains, Optional.of(traffic), Optional.of(verdict)))));

        assertThat(screen(snapshot, "/web enter", 24, 100)).contains("""
                Domains 2
                  https://a.example  certificate: internal, expires in 3 days
                  https://b.example  redirects to a.example, certificate: pending
                    b.example has no DNS record; next attempt in 5 minutes

                Last minute     REQUESTS         ERRORS       P50       P90
                  revision 2          40        8 (20%)    2.3 ms       2 s
                  revision 1           0              0
                  not counted: w4

                Verdict: too many errors: revision 2 gave 8 of 8 errors
                """);
    }

    @Test
    void problemDetailsMatchTheExplainOutput() {
        assertThat(screen(SampleCluster.snapshot(), "j enter", 24, 100)).contains("""
                importer.1: task: non-zero exit (1); crash loop: 12 restarts in a row
                  | connecting
                  | 530 Login incorrect
                  next step: fix it
                    mure service logs importer
                """);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            f5                  | w4
            k up                | w4
            j down              | checkout
            jjjjjjjjjj          | api
            G k                 | db
            G g                 | w4
            pgdn                | web
            G pgup pgup         | w4
            jj enter j esc      | checkout
            /SHOP               | checkout
            /shop down          | api
            /postgres           | db
            /w1                 | w1
            /quit               | ''
            /dbx erase          | db
            /db enter esc       | db
            /db enter esc esc k | web
            /nothing enter esc  | w4
            n j                 | w1
            tab /1              | w1
            n j esc             | w4
            """)
    void keysSelectAVisibleRow(String keys, String row) {
        assertThat(selectedRow(screen(SampleCluster.snapshot(), keys, 12, 120))).isEqualTo(row);
    }

    @ParameterizedTest
    @ValueSource(strings = {"q", "ctrl-c", "enter q", "/web ctrl-c", "n q", "/web enter q"})
    void quitKeysExit(String keys) {
        assertThat(stateAfter(SampleCluster.snapshot(), keys, 24, 80)).isEmpty();
    }

    @Test
    void detailsDoNotScrollPastTheEnd() {
        assertThat(screen(SampleCluster.snapshot(), "j enter G j j k j", 7, 100)).contains("Loading tasks")
                .doesNotContain("connecting");
    }

    @Test
    void selectionFollowsARowToAnotherGroupAndResetsOnRemoval() {
        ViewState importerSelected = stateAfter(SampleCluster.snapshot(), "j", 10, 120).orElseThrow();
        ViewState importerOpened = stateAfter(SampleCluster.snapshot(), "j enter", 10, 120).orElseThrow();
        TopSnapshot recovered = SampleCluster
                .snapshot(SampleCluster.update("services { id: 'importer' name: 'importer' group: GROUP_RUNS }"));
        TopSnapshot removed = SampleCluster.snapshot(SampleCluster.update("removed_service_ids: 'importer'"));

        assertThat(selectedRow(text(new ScreenFrame(recovered, importerSelected, 10, 120).lines())))
                .isEqualTo("importer");
        assertThat(selectedRow(text(new ScreenFrame(removed, importerSelected, 10, 120).lines()))).isEqualTo("w4");
        assertThat(text(new ScreenFrame(removed, importerOpened, 10, 120).lines())).startsWith("It was removed.");
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "G", "n", "j enter", "enter G", "/日本語"})
    void fillsEveryScreenSizeWithoutOverflow(String keys) {
        for (int rows : new int[]{1, 2, 3, 5, 24, 100}) {
            for (int columns : new int[]{2, 3, 5, 10, 20, 40, 80, 300}) {
                assertThat(new ScreenFrame(SampleCluster.snapshot(),
                        stateAfter(SampleCluster.snapshot(), keys, rows, columns).orElseThrow(), rows,
                        columns).lines()).hasSize(rows).allMatch(line -> line.width() < columns);
            }
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "n", "enter", "/x enter", "n enter"})
    void sanitizesControlCharactersInUserInput(String keys) {
        TopSnapshot snapshot = SampleCluster.snapshot(SampleCluster.update("""
                whole: true stale: true staleness { reason: EVIL }
                cluster { managers { name: EVIL } explanations { summary: EVIL details: EVIL } }
                nodes { id: "n" name: EVIL agent: true group: GROUP_WAITS explanation { summary: EVIL step: EVIL } }
                services {
                  id: "s" name: EVIL stack: EVIL image: EVIL group: GROUP_BROKEN rollout { waits { words: EVIL } }
                  explanation { name: EVIL summary: EVIL last_output: EVIL command: EVIL }
                }
                """.replace("EVIL", "'x\\033]0;title\\007\\r\\n\\302\\2332J\\342\\200\\256'")));

        assertThat(new ScreenFrame(snapshot, stateAfter(snapshot, keys, 40, 200).orElseThrow(), 40, 200).lines())
                .extracting(line -> line.print(true).replaceAll("\033\\[[0-9;]*m", ""))
                .anyMatch(line -> line.contains("x?]0;title?  ?2J?"))
                .noneMatch(line -> line.matches("(?s).*[\\p{Cc}\\p{Cf}].*"));
    }

    @Test
    void warnsOfALostManagerAfterTwoSecondsUntilReconnected() {
        TopSnapshot lost = SampleCluster.snapshot().at(Duration.ofSeconds(1)).withLostManager("");
        TopSnapshot later =
                lost.withLostManager("this manager is locked").at(Duration.ofSeconds(3)).withLostManager("");

        assertThat(screen(lost.at(Duration.ofMillis(2_900)), "", 24, 120)).startsWith("2 things are broken")
                .contains("min-healthy: 2s left");
        assertThat(screen(lost.at(Duration.ofSeconds(70)), "", 24, 120))
                .startsWith("This view is 1m10s old: no manager is responding\n").contains("min-healthy\n");
        assertThat(later.stalenessWarning()).contains("This view is 3s old: this manager is locked");
        assertThat(later.withUpdate(later.cluster()).stalenessWarning()).isEmpty();
    }

    @Test
    void warnsOfALostLeaderAfterTwoSeconds() {
        ClusterSnapshot stale =
                SampleCluster.snapshot(
                        SampleCluster.update("stale: true staleness { reason: '2 of 3 managers are unreachable' }"))
                        .cluster();
        TopSnapshot first = SampleCluster.snapshot().withUpdate(stale);

        assertThat(first.stalenessWarning()).isEmpty();
        assertThat(first.at(Duration.ofSeconds(2)).withUpdate(stale).stalenessWarning())
                .contains("This view may be out of date: 2 of 3 managers are unreachable");
        assertThat(TopSnapshot.of(stale, Duration.ZERO).stalenessWarning()).isPresent();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            broken: 4 waiting: 3       | 4 things are broken, 3 are waiting for you.
            broken: 1 rolling_out: 1   | 1 thing is broken.
            waiting: 1                 | 1 thing is waiting for you.
            rolling_out: 2 services: 2 | 2 services are rolling out; no action needed.
            services: 8                | All 8 services are running.
            nodes: 1                   | No services yet.
            """)
    void headingSummarizesTheCluster(String cluster, String heading) {
        assertThat(TopText.heading(SampleCluster.parse(ClusterSummary.newBuilder(), cluster).build(), 0))
                .isEqualTo(heading);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            2 | 1 | 1 service is running, 1 is stopped.
            2 | 2 | 2 services are stopped.
            """)
    void headingCountsStoppedServicesSeparately(int services, int stopped, String heading) {
        assertThat(TopText.heading(ClusterSummary.newBuilder().setServices(services).build(), stopped))
                .isEqualTo(heading);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            runs: 999 failed: 1            | ███████████✗
            runs: 50 older: 49 starting: 1 | ██████▄░░░░░
            waiting: 25                    | ◌◌◌◌◌◌◌◌◌◌◌◌
            """)
    void manyCellsCollapseIntoABarThatShowsEveryKind(String cells, String bar) {
        assertThat(TaskGlyphs.of(SampleCluster.parse(Cells.newBuilder(), cells).build(), 24).print(false))
                .isEqualTo(bar);
    }

    @ParameterizedTest
    @CsvSource({"abcdef, 6, abcdef", "abcdef, 5, abcd…", "日本語です, 6, 日本…", "a🚀b🚀c, 4, a🚀…", "abc, 0, ''"})
    void truncatesLinesByDisplayWidth(String text, int width, String truncated) {
        assertThat(StyledLine.of(text).truncate(width).print(false)).isEqualTo(truncated);
    }
}
