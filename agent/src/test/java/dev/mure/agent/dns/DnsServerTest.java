package dev.mure.agent.dns;

import static dev.mure.agent.dns.TestNetworks.address;
import static dev.mure.agent.dns.TestNetworks.attachment;
import static dev.mure.agent.dns.TestNetworks.route;
import static dev.mure.agent.dns.TestNetworks.task;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mure.agent.traffic.connections.ListeningSockets;
import dev.mure.lab.FreePorts;
import dev.mure.v1.Route;
import io.netty.buffer.Unpooled;
import io.netty.handler.codec.dns.DatagramDnsResponse;
import io.netty.handler.codec.dns.DefaultDnsRawRecord;
import io.netty.handler.codec.dns.DnsRecord;
import io.netty.handler.codec.dns.DnsRecordType;
import io.netty.handler.codec.dns.DnsResponseCode;
import io.netty.handler.codec.dns.DnsSection;
import java.io.IOException;
import java.net.ConnectException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Timeout(60)
class DnsServerTest {

    private static final String ADDRESS = "127.53.0.1";
    private static final int MANY = 60;

    private final List<InetSocketAddress> hostResolvers = new CopyOnWriteArrayList<>();
    private final int port = FreePorts.next();
    private final InetSocketAddress serverAddress = new InetSocketAddress(InetAddress.ofLiteral(ADDRESS), port);
    private final DnsServer server = new DnsServer(port, new ListeningSockets(), () -> hostResolvers);
    private final TestDnsClient client = new TestDnsClient("127.64.1.9", serverAddress);

    DnsServerTest() throws IOException {}

    @BeforeEach
    void start() {
        Route.Builder many = route("many", attachment("shop", ""));
        for (int i = 1; i <= MANY; i++) {
            many.addTargets(task(i, address("shop", "127.64.2." + i)));
        }
        server.setTable(new TestNetworks().network("shop", "127.64.0.0/18", false)
                .service(route("shop_db", attachment("shop", "127.64.0.5", "db"))).service(many).build());
    }

    @AfterEach
    void stop() {
        client.close();
        server.close();
    }

    private void listen() {
        server.listenAt(ADDRESS);
        server.listenAt(ADDRESS);
        await().ignoreExceptionsInstanceOf(ConnectException.class).until(() -> {
            client.send(TestDnsClient.encodeQuery("db", DnsRecordType.A));
            return client.hasResponse()
                    && client.queryOverTcp(TestDnsClient.encodeQuery("db", DnsRecordType.A)).length > 0;
        });
    }

    @Test
    void resolvesNamesInANetwork() throws Exception {
        listen();
        assertThat(client.query("Shop_DB", DnsRecordType.A)).containsExactly("Shop_DB. 0 127.64.0.5");
        assertThat(client.query("db", DnsRecordType.ANY)).containsExactly("db. 0 127.64.0.5");
        assertThat(client.query("db", DnsRecordType.AAAA)).containsExactly("NoError(0)");
        assertThat(client.query("5.0.64.127.in-addr.arpa", DnsRecordType.PTR))
                .containsExactly("5.0.64.127.in-addr.arpa. 0 shop_db.");
        assertThat(client.query("6.0.64.127.in-addr.arpa", DnsRecordType.PTR)).containsExactly("NXDomain(3)");
    }

    @Test
    void truncatesOverUdpAndRespondsInFullOverTcp() throws Exception {
        listen();
        byte[] query = TestDnsClient.encodeQuery("many", DnsRecordType.A);
        byte[] packet = client.query(query);
        DatagramDnsResponse truncated = TestDnsClient.decode(packet);
        assertThat(packet).hasSizeLessThanOrEqualTo(512);
        assertThat(truncated.isTruncated()).isTrue();
        assertThat(truncated.count(DnsSection.ANSWER)).isBetween(20, MANY - 1);
        truncated.release();
        assertThat(TestDnsClient.records(client.queryOverTcp(query))).hasSize(MANY).doesNotHaveDuplicates();
    }

    /** The complete response has 993 bytes. Sizes below 512 count as 512. */
    @ParameterizedTest
    @CsvSource({"0, 29", "512, 29", "992, 59", "993, 60", "8192, 60", "65535, 60"})
    void fillsTheSizeThatAClientAnnounces(int udpBytes, int records) throws Exception {
        listen();

        DatagramDnsResponse response = TestDnsClient
                .decode(client.query(TestDnsClient.encodeQuery("many", DnsRecordType.A, opt(udpBytes, 0))));

        assertThat(response.count(DnsSection.ANSWER)).isEqualTo(records);
        assertThat(response.isTruncated()).isEqualTo(records < MANY);
        assertThat(response.<DnsRecord>recordAt(DnsSection.ADDITIONAL).type()).isEqualTo(DnsRecordType.OPT);
        response.release();
    }

    /** An OPT record's TTL has the upper bits of the response code, the version, and the flag for DNSSEC. */
    @ParameterizedTest
    @CsvSource({"db, 0x00008000, 0x00008000, 1", "example.com, 0, 0, 0", "db, 0x00010000, 0x01000000, 0"})
    void respondsToEdnsWithVersionZero(String name, int asked, int responded, int records) throws Exception {
        listen();

        DatagramDnsResponse response =
                TestDnsClient.decode(client.query(TestDnsClient.encodeQuery(name, DnsRecordType.A, opt(4096, asked))));

        assertThat(response.<DnsRecord>recordAt(DnsSection.ADDITIONAL).timeToLive()).isEqualTo(responded);
        assertThat(response.count(DnsSection.ANSWER)).isEqualTo(records);
        response.release();
    }

    private static DnsRecord opt(int udpBytes, int ttl) {
        return new DefaultDnsRawRecord("", DnsRecordType.OPT, udpBytes, ttl, Unpooled.EMPTY_BUFFER);
    }

    @Test
    void marksAnUnknownOutsideNameAsFinal() throws Exception {
        try (MockDnsServer upstream = new MockDnsServer(3, "")) {
            hostResolvers.add(upstream.address());
            listen();

            DatagramDnsResponse response =
                    TestDnsClient.decode(client.query(TestDnsClient.encodeQuery("gone", DnsRecordType.A)));

            assertThat(response.code()).isEqualTo(DnsResponseCode.NXDOMAIN);
            assertThat(response.isAuthoritativeAnswer()).isTrue();
            response.release();
        }
    }

    @ParameterizedTest
    @CsvSource({"3, db.shop. 0 127.64.0.5", "0, NoError(0)", "2, ServFail(2)"})
    void resolvesANameWithItsNetworkOnlyIfItDoesNotExistOutside(int upstreamCode, String result) throws Exception {
        try (MockDnsServer upstream = new MockDnsServer(upstreamCode, "")) {
            hostResolvers.add(upstream.address());
            listen();

            assertThat(client.query("db.shop", DnsRecordType.A)).containsExactly(result);
        }
    }

    @Test
    void waitsForTheUpstreamResponseThatHasTheQuestion() throws Exception {
        try (DatagramSocket upstream = new DatagramSocket(0, InetAddress.getLoopbackAddress())) {
            hostResolvers.add((InetSocketAddress) upstream.getLocalSocketAddress());
            listen();
            try (TestDnsClient asker = new TestDnsClient("127.64.1.10", serverAddress)) {
                byte[] query = TestDnsClient.encodeQuery("example.com", DnsRecordType.A);
                asker.send(query);
                DatagramPacket forwarded = new DatagramPacket(new byte[512], 512);
                upstream.receive(forwarded);
                byte[] right = response(query, "EXAMPLE.com", DnsRecordType.A);
                byte[] withoutQuestion = Arrays.copyOf(right, 12);
                withoutQuestion[5] = 0;

                for (byte[] response : List.of(response(query, "example.org", DnsRecordType.A),
                        response(query, "example.com", DnsRecordType.AAAA), Arrays.copyOf(right, 15), withoutQuestion,
                        right)) {
                    upstream.send(new DatagramPacket(response, response.length, forwarded.getSocketAddress()));
                }

                assertThat(asker.receive()).isEqualTo(right);
            }
        }
    }

    /** Returns an empty response with the query's id. */
    private static byte[] response(byte[] query, String name, DnsRecordType type) {
        byte[] response = TestDnsClient.encodeQuery(name, type);
        System.arraycopy(query, 0, response, 0, 2);
        response[2] |= (byte) 0x80;
        return response;
    }

    @Test
    void variesTheOrderOfTasks() throws Exception {
        listen();
        Set<String> firstRecords = new HashSet<>();
        while (firstRecords.size() < 3) {
            firstRecords.add(client.query("many", DnsRecordType.A).getFirst());
        }
    }

    @Test
    void ignoresUnknownClientsAndMalformedPackets() throws Exception {
        listen();
        try (TestDnsClient unknownClient = new TestDnsClient("127.77.0.1", serverAddress)) {
            unknownClient.send(TestDnsClient.encodeQuery("db", DnsRecordType.A));
            byte[] response = TestDnsClient.encodeQuery("db", DnsRecordType.A);
            response[2] |= (byte) 0x80;
            client.send(response);
            client.send(new byte[0]);
            client.send(new byte[12]);
            assertThat(client.query("db", DnsRecordType.A)).containsExactly("db. 0 127.64.0.5");
            assertThat(unknownClient.hasResponse()).isFalse(); // The server handles packets in order.
            byte[] query = TestDnsClient.encodeQuery("db", DnsRecordType.A);
            assertThat(client.queryOverTcp(new byte[0], response, new byte[40_000], query)).startsWith(query[0],
                    query[1]);
        }
    }

    @Test
    void forwardsExternalQueriesUnchangedToTheHostResolvers() throws Exception {
        try (MockDnsServer upstream = new MockDnsServer(0, "any words")) {
            hostResolvers.add(upstream.address());
            listen();
            byte[] query = TestDnsClient.encodeQuery("example.com", DnsRecordType.MX);
            assertThat(client.query(query)).isEqualTo(upstream.responseTo(query));
            assertThat(client.queryOverTcp(query)).isEqualTo(upstream.responseTo(query));
            assertThat(upstream.received).containsExactly(query, query);
        }
    }

    @Test
    void failsOverToTheNextResolver() throws Exception {
        try (MockDnsServer silent = MockDnsServer.silent();
                MockDnsServer broken = new MockDnsServer(2, "");
                MockDnsServer healthy = new MockDnsServer(0, "an answer")) {
            MockDnsServer closed = new MockDnsServer(0, "");
            closed.close();
            hostResolvers.addAll(List.of(closed.address(), silent.address(), broken.address(), healthy.address()));
            listen();
            byte[] query = TestDnsClient.encodeQuery("example.com", DnsRecordType.A);
            assertThat(client.query(query)).isEqualTo(healthy.responseTo(query));
        }
    }

    @Test
    void returnsServFailImmediatelyWithoutResolvers() throws Exception {
        listen();
        assertThat(client.query("example.com", DnsRecordType.A)).containsExactly("ServFail(2)");
    }

    @Test
    void neverForwardsToItselfOrAnotherAgent() throws Exception {
        hostResolvers.add(serverAddress);
        hostResolvers.add(new InetSocketAddress(InetAddress.ofLiteral("127.90.15.254"), port));
        listen();
        assertThat(client.query("example.com", DnsRecordType.A)).containsExactly("ServFail(2)");
    }

    @Test
    void listensOnceTheAddressIsFree() throws Exception {
        try (DatagramSocket occupyingSocket = new DatagramSocket(serverAddress)) {
            server.listenAt(ADDRESS);
            await().ignoreException(ConnectException.class)
                    .until(() -> client.queryOverTcp(TestDnsClient.encodeQuery("db", DnsRecordType.A)).length > 0);
            assertThat(occupyingSocket.isBound()).isTrue();
        }
        listen();
        assertThat(client.query("db", DnsRecordType.A)).containsExactly("db. 0 127.64.0.5");
    }
}
