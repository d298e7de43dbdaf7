package dev.mure.agent.dns;

import io.netty.buffer.ByteBuf;
import io.netty.handler.codec.DecoderException;
import io.netty.handler.codec.dns.DefaultDnsRecordDecoder;
import io.netty.handler.codec.dns.DnsRecordType;
import io.netty.handler.codec.dns.DnsResponseCode;
import java.util.Optional;

/**
 * The OPT record of a query (RFC 6891). Its options are ignored.
 *
 * @param udpBytes the size of the largest response that the client accepts over UDP
 */
record Edns(int udpBytes, int version, boolean dnssecOk) {

    /** The size of the OPT record in a response. */
    static final int RECORD_BYTES = 11;

    /** The size of a record's type, class, TTL and data length. */
    private static final int FIELDS_BYTES = 10;
    private static final int DNSSEC_OK = 0x8000;
    /** The size of the largest query that this server asks for, which needs no fragments on usual paths. */
    private static final int OWN_UDP_BYTES = 1_232;

    /** Reads the records that follow a question, up to the OPT record. */
    static Optional<Edns> find(ByteBuf in, int records) {
        for (int i = 0; i < records; i++) {
            String _ = DefaultDnsRecordDecoder.decodeName(in);
            ByteBuf fields = read(in, FIELDS_BYTES);
            if (fields.getUnsignedShort(0) == DnsRecordType.OPT.intValue()) {
                return Optional.of(new Edns(fields.getUnsignedShort(2), fields.getUnsignedByte(5),
                        (fields.getUnsignedShort(6) & DNSSEC_OK) != 0));
            }
            var _ = read(in, fields.getUnsignedShort(8));
        }
        return Optional.empty();
    }

    private static ByteBuf read(ByteBuf in, int bytes) {
        if (in.readableBytes() < bytes) {
            throw new DecoderException("incomplete record");
        }
        return in.readSlice(bytes);
    }

    /** Writes the response's OPT record, which holds the upper bits of the response code. */
    void writeResponseRecord(ByteBuf out, DnsResponseCode code) {
        out.writeByte(0).writeShort(DnsRecordType.OPT.intValue()).writeShort(OWN_UDP_BYTES);
        out.writeByte(code.intValue() >> 4).writeByte(0).writeShort(dnssecOk ? DNSSEC_OK : 0).writeShort(0);
    }
}
