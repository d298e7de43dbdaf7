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
    static final int MAX_UDP_BYTES = 512;
    static final int MAX_TCP_BYTES = 65_535;

    private static final int HEADER_BYTES = 12;
    private static final int IS_RESPONSE = 0x8000;
    /** Opcode 0 is a standard query. */
    private static final int OPCODE_MASK = 0x7800;
    private static final int AUTHORITATIVE = 0x0400;
    private static final int TRUNCATED = 0x0200;
    private static final int RECURSION_DESIRED = 0x0100;
    private static final int RECURSION_AVAILABLE = 0x0080;
    /** Compression pointer to the name in the question section. */
    private static final int QUESTION_NAME_POINTER = 0xC000 | HEADER_BYTES;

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
    static boolean isResponseTo(byte[] bytes, byte[] query) {
        return bytes.length >= HEADER_BYTES && (flags(bytes) & IS_RESPONSE) != 0
                && bytes[0] == query[0] && bytes[1] == query[1];
    }

    /** True if a response is NOERROR or NXDOMAIN rather than a server failure. */
    static boolean isDefinitive(byte[] response) {
        int code = response[3] & 15;
        return code == DnsResponseCode.NOERROR.intValue() || code == DnsResponseCode.NXDOMAIN.intValue();
    }

    /** Parses a query. Rejects responses, because two servers could otherwise respond to each other forever. */
    static DnsRequest parse(byte[] bytes) {
        ByteBuf in = Unpooled.wrappedBuffer(bytes);
        if (bytes.length < HEADER_BYTES || (flags(bytes) & (IS_RESPONSE | OPCODE_MASK)) != 0
                || in.getUnsignedShort(4) != 1) {
            throw new DecoderException("not a question");
        }
        in.readerIndex(HEADER_BYTES);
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
    byte[] addressResponse(List<String> addresses, int maxBytes) {
        List<byte[]> records = new ArrayList<>();
        if (matchesType(DnsRecordType.A)) {
            addresses.forEach(address -> records.add(InetAddress.ofLiteral(address).getAddress()));
            Collections.shuffle(records);
        }
        return response(DnsRecordType.A, records, maxBytes);
    }

    byte[] pointerResponse(String host, int maxBytes) {
        return response(DnsRecordType.PTR, matchesType(DnsRecordType.PTR) ? List.of(encodeName(host)) : List.of(),
                maxBytes);
    }

    private boolean matchesType(DnsRecordType recordType) {
        return type == recordType.intValue() || type == DnsRecordType.ANY.intValue();
    }

    byte[] errorResponse(DnsResponseCode code) {
        return ByteBufUtil.getBytes(startResponse(code));
    }

    private byte[] response(DnsRecordType recordType, List<byte[]> records, int maxBytes) {
        ByteBuf out = startResponse(DnsResponseCode.NOERROR);
        int recordCount = 0;
        for (byte[] data : records) {
            if (out.readableBytes() + HEADER_BYTES + data.length > maxBytes) {
                out.setShort(2, out.getUnsignedShort(2) | TRUNCATED);
                break;
            }
            out.writeShort(QUESTION_NAME_POINTER).writeShort(recordType.intValue()).writeShort(DnsRecord.CLASS_IN);
            out.writeInt(0); // TTL 0: the next task may have another address.
            out.writeShort(data.length).writeBytes(data);
            recordCount++;
        }
        return ByteBufUtil.getBytes(out.setShort(6, recordCount));
    }

    private ByteBuf startResponse(DnsResponseCode code) {
        ByteBuf out = Unpooled.buffer().writeBytes(bytes, 0, questionEnd);
        out.setShort(2, IS_RESPONSE | AUTHORITATIVE | RECURSION_AVAILABLE | (flags(bytes) & RECURSION_DESIRED)
                | code.intValue());
        return out.setZero(6, HEADER_BYTES - 6);
    }

    private static int flags(byte[] bytes) {
        return ((bytes[2] & 0xFF) << 8) | (bytes[3] & 0xFF);
    }

    private static byte[] encodeName(String host) {
        ByteBuf out = Unpooled.buffer();
        for (String label : host.split("\\.")) {
            byte[] labelBytes = label.getBytes(StandardCharsets.US_ASCII);
            out.writeByte(labelBytes.length).writeBytes(labelBytes);
        }
        return ByteBufUtil.getBytes(out.writeByte(0));
    }
}
