package dev.mure.agent.dns;

import static dev.mure.agent.dns.TestNetworks.at;
import static dev.mure.agent.dns.TestNetworks.in;
import static dev.mure.agent.dns.TestNetworks.route;
import static dev.mure.agent.dns.TestNetworks.task;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mure.v1.Route;
import io.netty.handler.codec.dns.DatagramDnsResponse;
import io.netty.handler.codec.dns.DnsRecordType;
import io.netty.handler.codec.dns.DnsSection;
import java.io.IOException;
import java.net.ConnectException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class DnsServerTest {

    private static final String ADDRESS = "127.53.0.1";
    private static final int MANY = 60;

    private final List<InetSocketAddress> machine = new CopyOnWriteArrayList<>();
    private final int port = freePort();
    private final InetSocketAddress place = new InetSocketAddress(InetAddress.ofLiteral(ADDRESS), port);
    private final DnsServer server = new DnsServer(port, () -> machine);
    private final TestDnsClient asker = new TestDnsClient("127.64.1.9", place);

    DnsServerTest() throws IOException {}

    private static int freePort() throws IOException {
        try (DatagramSocket socket = new DatagramSocket(new InetSocketAddress(InetAddress.ofLiteral(ADDRESS), 0))) {
            return socket.getLocalPort();
        }
    }

    @BeforeEach
    void start() {
        Route.Builder many = route("many", in("shop", ""));
        for (int i = 1; i <= MANY; i++) {
            many.addTargets(task(i, at("shop", "127.64.2." + i)));
        }
        server.follow(new TestNetworks().network("shop", "127.64.0.0/18", false)
                .service(route("shop_db", in("shop", "127.64.0.5", "db"))).service(many).names());
    }

    @AfterEach
    void stop() {
        asker.close();
        server.close();
    }

    private void listen() {
        server.listenAt(ADDRESS);
        server.listenAt(ADDRESS);
        await().ignoreExceptionsInstanceOf(ConnectException.class).until(() -> {
            asker.send(TestDnsClient.question("db", DnsRecordType.A));
            return asker.hasHeard() && asker.askOverTcp(TestDnsClient.question("db", DnsRecordType.A)).length > 0;
        });
    }

    @Test
    void answersForNamesOfANetwork() throws Exception {
        listen();
        assertThat(asker.ask("Shop_DB", DnsRecordType.A)).containsExactly("Shop_DB. 0 127.64.0.5");
        assertThat(asker.ask("db", DnsRecordType.ANY)).containsExactly("db. 0 127.64.0.5");
        assertThat(asker.ask("db", DnsRecordType.AAAA)).containsExactly("NoError(0)");
        assertThat(asker.ask("5.0.64.127.in-addr.arpa", DnsRecordType.PTR))
                .containsExactly("5.0.64.127.in-addr.arpa. 0 shop_db.");
        assertThat(asker.ask("6.0.64.127.in-addr.arpa", DnsRecordType.PTR)).containsExactly("NXDomain(3)");
    }

    @Test
    void whatIsTooLongForAPacketIsWholeOverTcp() throws Exception {
        listen();
        byte[] question = TestDnsClient.question("many", DnsRecordType.A);
        byte[] packet = asker.ask(question);
        DatagramDnsResponse cut = TestDnsClient.read(packet);
        assertThat(packet).hasSizeLessThanOrEqualTo(512);
        assertThat(cut.isTruncated()).isTrue();
        assertThat(cut.count(DnsSection.ANSWER)).isBetween(20, MANY - 1);
        cut.release();
        assertThat(TestDnsClient.records(asker.askOverTcp(question))).hasSize(MANY).doesNotHaveDuplicates();
    }

    @Test
    void tasksTakeTurns() throws Exception {
        listen();
        Set<String> first = new HashSet<>();
        while (first.size() < 3) {
            first.add(asker.ask("many", DnsRecordType.A).getFirst());
        }
    }

    @Test
    void strangersAndNoiseGetNoAnswer() throws Exception {
        listen();
        try (TestDnsClient stranger = new TestDnsClient("127.77.0.1", place)) {
            stranger.send(TestDnsClient.question("db", DnsRecordType.A));
            byte[] response = TestDnsClient.question("db", DnsRecordType.A);
            response[2] |= (byte) 0x80;
            asker.send(response);
            asker.send(new byte[0]);
            asker.send(new byte[12]);
            assertThat(asker.ask("db", DnsRecordType.A)).containsExactly("db. 0 127.64.0.5");
            assertThat(stranger.hasHeard()).isFalse(); // The server handles packets in order.
            byte[] question = TestDnsClient.question("db", DnsRecordType.A);
            assertThat(asker.askOverTcp(new byte[0], response, new byte[40_000], question)).startsWith(question[0],
                    question[1]);
        }
    }

    @Test
    void otherNamesAreAskedOfTheMachinesServersInTheSameWords() throws Exception {
        try (MockDnsServer other = new MockDnsServer(0, "any words")) {
            machine.add(other.address());
            listen();
            byte[] question = TestDnsClient.question("example.com", DnsRecordType.MX);
            assertThat(asker.ask(question)).isEqualTo(other.answer(question));
            assertThat(asker.askOverTcp(question)).isEqualTo(other.answer(question));
            assertThat(other.heard).containsExactly(question, question);
        }
    }

    @Test
    void theNextServerIsAskedWhenOneIsOfNoUse() throws Exception {
        try (MockDnsServer silent = MockDnsServer.silent();
                MockDnsServer broken = new MockDnsServer(2, "");
                MockDnsServer good = new MockDnsServer(3, "none such")) {
            MockDnsServer gone = new MockDnsServer(0, "");
            gone.close();
            machine.addAll(List.of(gone.address(), silent.address(), broken.address(), good.address()));
            listen();
            byte[] question = TestDnsClient.question("example.com", DnsRecordType.A);
            assertThat(asker.ask(question)).isEqualTo(good.answer(question));
        }
    }

    @Test
    void withoutAServerTheAskerIsToldAtOnce() throws Exception {
        listen();
        assertThat(asker.ask("example.com", DnsRecordType.A)).containsExactly("ServFail(2)");
    }

    @Test
    void neverAsksItselfOrAnotherAgent() throws Exception {
        machine.add(place);
        machine.add(new InetSocketAddress(InetAddress.ofLiteral("127.90.15.254"), port));
        listen();
        assertThat(asker.ask("example.com", DnsRecordType.A)).containsExactly("ServFail(2)");
    }

    @Test
    void listensWhenThePlaceIsFree() throws Exception {
        try (DatagramSocket taken = new DatagramSocket(place)) {
            server.listenAt(ADDRESS);
            await().ignoreException(ConnectException.class)
                    .until(() -> asker.askOverTcp(TestDnsClient.question("db", DnsRecordType.A)).length > 0);
            assertThat(taken.isBound()).isTrue();
        }
        listen();
        assertThat(asker.ask("db", DnsRecordType.A)).containsExactly("db. 0 127.64.0.5");
    }
}
