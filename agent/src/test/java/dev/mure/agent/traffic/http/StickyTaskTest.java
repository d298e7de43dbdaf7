package dev.mure.agent.traffic.http;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.v1.RouteTarget;
import java.io.IOException;
import java.net.Socket;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that a sticky domain keeps browsers on their tasks. */
class StickyTaskTest extends HttpProxyFixture {
    private static final Pattern SET_COOKIE = Pattern.compile("(?i)set-cookie: ((\\w+)=\\w+)");

    /** Each starts with only the visitor's cookie. */
    private final List<Browser> browsers = new ArrayList<>(IntStream.range(0, 24).mapToObj(Browser::new).toList());
    private RouteTarget a;
    private RouteTarget b;

    private static final class Browser {
        final Map<String, String> cookies = new TreeMap<>();
        String head = "";

        Browser() {}

        Browser(long visitor) {
            cookies.put("mure_visitor", "mure_visitor=%016x".formatted(visitor));
        }

        /** Returns the name of the task that responds. */
        String get(TestDomain entry) throws IOException {
            String[] response = entry.exchange("GET / HTTP/1.0\r\nHost: localhost\r\nCookie: "
                    + String.join("; ", cookies.values()) + "\r\n\r\n").split("\r\n\r\n", 2);
            head = response[0];
            SET_COOKIE.matcher(head).results().forEach(cookie -> cookies.put(cookie.group(2), cookie.group(1)));
            return response[1];
        }
    }

    @BeforeEach
    void serveTwoTasks() throws IOException {
        a = echoTask(local, "a");
        b = echoTask(local, "b");
        shop.domain.setSticky(true);
        shop.serve(a, b);
    }

    private List<String> visit(TestDomain entry) throws IOException {
        List<String> tasks = new ArrayList<>();
        for (Browser browser : browsers) {
            tasks.add(browser.get(entry));
        }
        return tasks;
    }

    private TestDomain onOtherNode() throws Exception {
        TestDomain entry = new TestDomain(remote);
        entry.domain.setSticky(true);
        return entry;
    }

    @Test
    void onlyTheFirstResponseSetsCookiesSoThatOthersStayCacheable() throws Exception {
        Browser browser = new Browser();
        String task = browser.get(shop);
        assertThat(browser.head).containsPattern("mure_visitor=[0-9a-f]{16}; Path=/;")
                .containsPattern("mure_task_[0-9a-f]{8}=[0-9a-f]{16}; Path=/; HttpOnly; SameSite=Lax");

        assertThat(browser.get(shop)).isEqualTo(task);
        assertThat(browser.head).doesNotContainPattern(SET_COOKIE);
    }

    @Test
    void theCookieNamesTheSameTaskInEveryRelease() throws Exception {
        browsers.forEach(browser -> browser.cookies.put("task", "mure_task_0035daf6=4f5da978776a9db1"));

        assertThat(visit(shop)).containsOnly("a");
    }

    @Test
    void anAddedTaskTakesNoBrowserFromAnotherOnAnyNode() throws Exception {
        List<String> tasks = visit(shop);
        assertThat(Collections.frequency(tasks, "a")).isBetween(6, 18);

        TestDomain other = onOtherNode();
        other.serve(echoTask(remote, "c"), b, a);

        assertThat(visit(other)).isEqualTo(tasks);
    }

    @Test
    void concurrentRequestsAgreeOnTheSuccessorOfADrainingTask() throws Exception {
        RouteTarget c = echoTask(local, "c");
        shop.serve(c);
        assertThat(visit(shop)).containsOnly("c");
        shop.serve(a, b);
        TestDomain other = onOtherNode();
        other.serve(b, a);

        for (Browser browser : browsers) {
            Browser concurrent = new Browser();
            concurrent.cookies.putAll(browser.cookies);
            assertThat(concurrent.get(other)).isEqualTo(browser.get(shop));
        }
        shop.serve(a, b, c);
        assertThat(visit(shop)).containsOnly("a", "b");
    }

    @Test
    void aRefusalMovesOnlyTheBrowserThatWasRefused() throws Exception {
        RouteTarget c = rawTask("c", socket -> write(socket, "HTTP/1.1 200 OK\r\nConnection: close\r\n\r\nc"));
        shop.serve(c);
        assertThat(visit(shop)).containsOnly("c");
        shop.serve(a, refusingTask(local, "c"));
        assertThat(browsers.getFirst().get(shop)).isEqualTo("a");

        shop.serve(a, c);

        assertThat(visit(shop)).startsWith("a").containsOnlyOnce("a").containsOnly("a", "c");
    }

    @Test
    void aRequestThatItsTaskDropsIsRetriedOnAnother() throws Exception {
        shop.serve(a, rawTask("c", Socket::close));

        assertThat(visit(shop)).containsOnly("a");
    }

    @Test
    void anotherServiceOfTheSameHostNameHasItsOwnCookie() throws Exception {
        shop.serve(a);
        assertThat(visit(shop)).containsOnly("a");
        TestDomain api = onOtherNode();
        api.route.setServiceId("api");
        api.serve(echoTask(remote, "c"));
        assertThat(visit(api)).containsOnly("c");

        shop.serve(a, b);

        assertThat(visit(shop)).containsOnly("a");
    }

    @Test
    void aNewRevisionGetsItsShareOfReturningBrowsersAndTheOthersStay() throws Exception {
        List<String> before = visit(shop);
        RouteTarget canary = ofRevision(2, echoTask(local, "new"));
        shop.serve(a, b, canary);
        assertThat(visit(shop)).as("without a share stage").isEqualTo(before);

        for (double share : List.of(0.5, 0.0)) {
            shop.route.getShareBuilder().setRevision(2).setFraction(share);
            shop.serve(a, b, canary);
            assertThat(visit(shop)).isEqualTo(withShare(before, share));
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void anUpdateLeavesTheTasksBalancedAndMovesNoBrowserBack(boolean startFirst) throws Exception {
        IntStream.range(browsers.size(), 120).mapToObj(Browser::new).forEach(browsers::add);
        List<RouteTarget> targets = new ArrayList<>();
        for (int slot = 1; slot <= 4; slot++) {
            targets.add(inSlot(slot, 1));
        }
        List<String> before = visitWith(targets, List.of());

        List<String> tasks = before;
        for (int slot = 1; slot <= 4; slot++) {
            RouteTarget successor = inSlot(slot, 2);
            RouteTarget old = targets.removeFirst();
            shop.route.setSlotVacant(!startFirst);
            tasks = visitWith(startFirst
                    ? Stream.concat(targets.stream(), Stream.of(old, successor)).toList()
                    : targets, tasks);
            targets.add(successor);
            shop.route.setSlotVacant(false);
            tasks = visitWith(targets, tasks);
        }

        for (String task : Set.copyOf(tasks)) {
            assertThat(Collections.frequency(tasks, task)).as(task).isLessThanOrEqualTo(45);
        }
        assertThat(tasks).isEqualTo(before.stream().map(task -> task.replace("v1", "v2")).toList());
        targets.add(inSlot(5, 2));
        assertThat(visitWith(targets, tasks)).as("pinned again").isEqualTo(tasks);
    }

    private RouteTarget inSlot(int slot, int revision) throws IOException {
        return ofRevision(revision, echoTask(local, "v" + revision + "." + slot)).toBuilder().setSlot(slot).build();
    }

    /** Checks that every browser that has seen the new revision gets it again. */
    private List<String> visitWith(List<RouteTarget> targets, List<String> previous) throws IOException {
        shop.serve(targets.toArray(RouteTarget[]::new));
        List<String> tasks = visit(shop);
        for (int i = 0; i < previous.size(); i++) {
            if (previous.get(i).startsWith("v2")) {
                assertThat(tasks.get(i)).startsWith("v2");
            }
        }
        return tasks;
    }

    /** Uses the draw by which every agent selects the revision. */
    private static List<String> withShare(List<String> tasks, double share) {
        return IntStream.range(0, tasks.size())
                .mapToObj(id -> new Visitor(id, false).draw(2) < share ? "new" : tasks.get(id)).toList();
    }

    @Test
    void theResponseToAnUpgradeSetsTheCookie() throws Exception {
        shop.serve(rawTask("c", socket -> write(socket, "HTTP/1.1 101 OK\r\nUpgrade: websocket\r\n\r\n")));

        try (Socket socket = shop.connect()) {
            write(socket, "GET / HTTP/1.1\r\nHost: localhost\r\nConnection: upgrade\r\nUpgrade: websocket\r\n\r\n");
            assertThat(readHead(socket)).startsWith("HTTP/1.1 101").contains("mure_task_");
        }
    }
}
