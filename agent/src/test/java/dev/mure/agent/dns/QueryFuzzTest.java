package dev.mure.agent.dns;

import dev.mure.testing.Fuzz;
import io.netty.handler.codec.DecoderException;
import io.netty.handler.codec.dns.DefaultDnsOptEcsRecord;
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
    void handlesMalformedQueries() {
        DnsTable table = new TestNetworks().network("shop", "127.64.0.0/18", false).build();
        Fuzz.allowing(DecoderException.class).fuzzBytes(List.of(
                TestDnsClient.encodeQuery("tasks.db", DnsRecordType.A),
                TestDnsClient.encodeQuery("db", DnsRecordType.A, new DefaultDnsOptEcsRecord(4096, 24, new byte[4])),
                TestDnsClient.encodeQuery("5.0.64.127.in-addr.arpa", DnsRecordType.PTR)), Fuzz.runs() * 10, bytes -> {
                    DnsRequest query = DnsRequest.parse(bytes, false);
                    table.lookUp("127.64.1.1", query.name());
                    query.addressResponse(List.of("127.64.1.1", "127.64.1.2"));
                    query.pointerResponse("db.1.t1");
                    query.errorResponse(DnsResponseCode.NXDOMAIN);
                    query.isAnsweredBy(query.errorResponse(DnsResponseCode.NXDOMAIN));
                });
    }
}
