package dev.mure.agent.dns;

import dev.mure.fuzz.Fuzz;
import io.netty.handler.codec.DecoderException;
import io.netty.handler.codec.dns.DnsRecordType;
import io.netty.handler.codec.dns.DnsResponseCode;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(600)
@Tag("random")
class QueryFuzzTest {

    @Test
    void questions() {
        DnsTable names = new TestNetworks().network("shop", "127.64.0.0/18", false).names();
        Fuzz.refusing(DecoderException.class).bytes(List.of(
                TestDnsClient.question("tasks.db", DnsRecordType.A),
                TestDnsClient.question("5.0.64.127.in-addr.arpa", DnsRecordType.PTR)), Fuzz.runs() * 10, bytes -> {
                    DnsRequest query = DnsRequest.read(bytes);
                    names.answer("127.64.1.1", query.name());
                    query.addresses(List.of("127.64.1.1", "127.64.1.2"), DnsRequest.UDP_LIMIT);
                    query.host("db.1.t1", DnsRequest.UDP_LIMIT);
                    query.refusal(DnsResponseCode.NXDOMAIN);
                });
    }
}
