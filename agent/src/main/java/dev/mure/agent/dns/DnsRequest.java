package dev.mure.agent.dns;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.handler.codec.DecoderException;
import io.netty.handler.codec.dns.DefaultDnsRecordDecoder;
import io.netty.handler.codec.dns.DnsRecord;
import io.netty.handler.codec.dns.DnsRecordType;
import io.netty.handler.codec.dns.DnsResponseCode;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/** A DNS query as received, with builders for its responses (RFC 1035, section 4). */
final class DnsRequest {

    /** Maximum response size that every client accepts over UDP. */
    static final int UDP_LIMIT = 512;
    static final int TCP_LIMIT = 65_535;

    private static final int HEADER = 12;
    private static final int IS_RESPONSE = 0x8000;
    /** Opcode 0 is a standard query. */
    private static final int OPERATION = 0x7800;
    private static final int AUTHORITATIVE = 0x0400;
    private static final int TRUNCATED = 0x0200;
    private static final int RECURSION_DESIRED = 0x0100;
    private static final int RECURSION_AVAILABLE = 0x0080;
    /** Compression pointer to the name in the question section. */
    private static final int ASKED_NAME = 0xC000 | HEADER;

    private final byte[] bytes;
    private final String name;
    private final int type;
    private final int questionEnd;

    private DnsRequest(byte[] bytes, String name, int type, int questionEnd) {
        this.bytes = bytes;
        this.name = name;
        this.type = type;
        this.questionEnd = questionEnd;
    }

    /** True if the message is a response with the query's id. */
    static boolean isResponse(byte[] bytes, byte[] query) {
        return bytes.length >= HEADER && (flags(bytes) & IS_RESPONSE) != 0
                && bytes[0] == query[0] && bytes[1] == query[1];
    }

    /** True if a response is NOERROR or NXDOMAIN rather than a server failure. */
    static boolean isDecided(byte[] response) {
        int code = response[3] & 15;
        return code == DnsResponseCode.NOERROR.intValue() || code == DnsResponseCode.NXDOMAIN.intValue();
    }

    /** Parses a query. Rejects responses, because two servers could otherwise respond to each other forever. */
    static DnsRequest read(byte[] bytes) {
        ByteBuf in = Unpooled.wrappedBuffer(bytes);
        if (bytes.length < HEADER || (flags(bytes) & (IS_RESPONSE | OPERATION)) != 0 || in.getUnsignedShort(4) != 1) {
            throw new DecoderException("not a question");
        }
        in.readerIndex(HEADER);
        String name = DefaultDnsRecordDecoder.decodeName(in);
        if (in.readableBytes() < 4) {
            throw new DecoderException("no type and class");
        }
        int type = in.readUnsignedShort();
        int dnsClass = in.readUnsignedShort();
        return new DnsRequest(bytes, dnsClass == DnsRecord.CLASS_IN ? name : "", type, in.readerIndex());
    }

    String name() {
        return name;
    }

    /** Builds a response with one A record per address, in random order. */
    byte[] addresses(List<String> addresses, int limit) {
        List<byte[]> records = new ArrayList<>();
        if (asksFor(DnsRecordType.A)) {
            addresses.forEach(address -> records.add(InetAddress.ofLiteral(address).getAddress()));
            Collections.shuffle(records);
        }
        return response(DnsRecordType.A, records, limit);
    }

    byte[] host(String host, int limit) {
        return response(DnsRecordType.PTR, asksFor(DnsRecordType.PTR) ? List.of(encoded(host)) : List.of(), limit);
    }

    private boolean asksFor(DnsRecordType wanted) {
        return type == wanted.intValue() || type == DnsRecordType.ANY.intValue();
    }

    byte[] refusal(DnsResponseCode code) {
        return ByteBufUtil.getBytes(begun(code));
    }

    private byte[] response(DnsRecordType kind, List<byte[]> records, int limit) {
        ByteBuf out = begun(DnsResponseCode.NOERROR);
        int written = 0;
        for (byte[] data : records) {
            if (out.readableBytes() + HEADER + data.length > limit) {
                out.setShort(2, out.getUnsignedShort(2) | TRUNCATED);
                break;
            }
            out.writeShort(ASKED_NAME).writeShort(kind.intValue()).writeShort(DnsRecord.CLASS_IN);
            out.writeInt(0); // TTL 0: the next task may have another address.
            out.writeShort(data.length).writeBytes(data);
            written++;
        }
        return ByteBufUtil.getBytes(out.setShort(6, written));
    }

    private ByteBuf begun(DnsResponseCode code) {
        ByteBuf out = Unpooled.buffer().writeBytes(bytes, 0, questionEnd);
        out.setShort(2, IS_RESPONSE | AUTHORITATIVE | RECURSION_AVAILABLE | (flags(bytes) & RECURSION_DESIRED)
                | code.intValue());
        return out.setZero(6, HEADER - 6);
    }

    private static int flags(byte[] bytes) {
        return ((bytes[2] & 0xFF) << 8) | (bytes[3] & 0xFF);
    }

    private static byte[] encoded(String host) {
        ByteBuf out = Unpooled.buffer();
        for (String label : host.split("\\.")) {
            byte[] text = label.getBytes(StandardCharsets.US_ASCII);
            out.writeByte(text.length).writeBytes(text);
        }
        return ByteBufUtil.getBytes(out.writeByte(0));
    }
}
