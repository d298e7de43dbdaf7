package dev.mure.agent.dns;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.handler.codec.DecoderException;
import io.netty.handler.codec.dns.DefaultDnsRecordDecoder;
import io.netty.handler.codec.dns.DnsRecord;
import io.netty.handler.codec.dns.DnsRecordType;
import io.netty.handler.codec.dns.DnsResponseCode;
import io.netty.util.AsciiString;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Optional;

/** A DNS query as received, with builders for its responses (RFC 1035, section 4, and RFC 6891 for EDNS). */
final class DnsRequest {

    /** Maximum response size that every client accepts over UDP. */
    private static final int PLAIN_UDP_BYTES = 512;
    private static final int MAX_UDP_BYTES = 65_507;
    static final int MAX_TCP_BYTES = 65_535;

    private static final int HEADER_BYTES = 12;
    private static final int TYPE_AND_CLASS_BYTES = 4;
    /** The size of a record whose name is a pointer, without its data. */
    private static final int RECORD_BYTES = 12;
    private static final int CODE_MASK = 0x000F;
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
    private final Optional<Edns> edns;
    private final boolean tcp;

    private DnsRequest(byte[] bytes, String name, int type, int questionEnd, Optional<Edns> edns, boolean tcp) {
        this.bytes = bytes;
        this.name = name;
        this.type = type;
        this.questionEnd = questionEnd;
        this.edns = edns;
        this.tcp = tcp;
    }

    /** True if a response is NOERROR or NXDOMAIN rather than a server failure. */
    static boolean isDefinitive(byte[] response) {
        return hasCode(response, DnsResponseCode.NOERROR) || hasCode(response, DnsResponseCode.NXDOMAIN);
    }

    /** True if the queried name does not exist. With answer records, the code is about the target of a CNAME. */
    static boolean deniesName(byte[] response) {
        return hasCode(response, DnsResponseCode.NXDOMAIN) && Unpooled.wrappedBuffer(response).getShort(6) == 0;
    }

    /** Marks NXDOMAIN as authoritative, because older engines otherwise repeat the query at their next server. */
    static byte[] markFinal(byte[] response) {
        return hasCode(response, DnsResponseCode.NXDOMAIN)
                ? ByteBufUtil.getBytes(Unpooled.copiedBuffer(response).setShort(2, flags(response) | AUTHORITATIVE))
                : response;
    }

    private static boolean hasCode(byte[] response, DnsResponseCode code) {
        return (flags(response) & CODE_MASK) == code.intValue();
    }

    /** Parses a query. Rejects responses, because two servers could otherwise respond to each other forever. */
    static DnsRequest parse(byte[] bytes, boolean tcp) {
        ByteBuf in = Unpooled.wrappedBuffer(bytes);
        if (bytes.length < HEADER_BYTES || (flags(bytes) & (IS_RESPONSE | OPCODE_MASK)) != 0
                || in.getUnsignedShort(4) != 1) {
            throw new DecoderException("not a question");
        }
        in.readerIndex(HEADER_BYTES);
        String name = DefaultDnsRecordDecoder.decodeName(in);
        if (in.readableBytes() < TYPE_AND_CLASS_BYTES) {
            throw new DecoderException("no type and class");
        }
        int type = in.readUnsignedShort();
        int dnsClass = in.readUnsignedShort();
        int questionEnd = in.readerIndex();
        int records = in.getUnsignedShort(6) + in.getUnsignedShort(8) + in.getUnsignedShort(10);
        return new DnsRequest(bytes, dnsClass == DnsRecord.CLASS_IN ? name : "", type, questionEnd,
                Edns.find(in, records), tcp);
    }

    /** Returns the message, to be forwarded. */
    ByteBuf content() {
        return Unpooled.wrappedBuffer(bytes);
    }

    boolean isOverTcp() {
        return tcp;
    }

    /**
     * True if the message is a response with this query's id and question (RFC 5452, section 9.1). A server that
     * reports a failure may omit the question.
     */
    boolean isAnsweredBy(byte[] message) {
        if (message.length < HEADER_BYTES || (flags(message) & IS_RESPONSE) == 0
                || !Arrays.equals(message, 0, 2, bytes, 0, 2)) {
            return false;
        }
        int questions = Unpooled.wrappedBuffer(message).getUnsignedShort(4);
        return questions == 0 ? !isDefinitive(message) : questions == 1 && hasSameQuestion(message);
    }

    private boolean hasSameQuestion(byte[] message) {
        int nameEnd = questionEnd - TYPE_AND_CLASS_BYTES;
        return message.length >= questionEnd
                && Arrays.equals(message, nameEnd, questionEnd, bytes, nameEnd, questionEnd)
                && new AsciiString(message, HEADER_BYTES, nameEnd - HEADER_BYTES, false)
                        .contentEqualsIgnoreCase(new AsciiString(bytes, HEADER_BYTES, nameEnd - HEADER_BYTES, false));
    }

    String name() {
        return name;
    }

    /** Builds a response with one A record per address, in random order. */
    byte[] addressResponse(List<String> addresses) {
        List<byte[]> records = new ArrayList<>();
        if (matchesType(DnsRecordType.A)) {
            addresses.forEach(address -> records.add(InetAddress.ofLiteral(address).getAddress()));
            Collections.shuffle(records);
        }
        return response(DnsRecordType.A, records);
    }

    byte[] pointerResponse(String host) {
        return response(DnsRecordType.PTR, matchesType(DnsRecordType.PTR) ? List.of(encodeName(host)) : List.of());
    }

    private boolean matchesType(DnsRecordType recordType) {
        return type == recordType.intValue() || type == DnsRecordType.ANY.intValue();
    }

    byte[] errorResponse(DnsResponseCode code) {
        return finishResponse(startResponse(code), code);
    }

    /** True if the query has an EDNS version that this server does not know. */
    boolean hasUnknownVersion() {
        return edns.filter(extension -> extension.version() > 0).isPresent();
    }

    private int maxResponseBytes() {
        return tcp ? MAX_TCP_BYTES : Math.clamp(edns.map(Edns::udpBytes).orElse(0), PLAIN_UDP_BYTES, MAX_UDP_BYTES);
    }

    private byte[] response(DnsRecordType recordType, List<byte[]> records) {
        ByteBuf out = startResponse(DnsResponseCode.NOERROR);
        int maxBytes = maxResponseBytes() - (edns.isPresent() ? Edns.RECORD_BYTES : 0);
        int recordCount = 0;
        for (byte[] data : records) {
            if (out.readableBytes() + RECORD_BYTES + data.length > maxBytes) {
                out.setShort(2, out.getUnsignedShort(2) | TRUNCATED);
                break;
            }
            out.writeShort(QUESTION_NAME_POINTER).writeShort(recordType.intValue()).writeShort(DnsRecord.CLASS_IN);
            out.writeInt(0); // TTL 0: the next task may have another address.
            out.writeShort(data.length).writeBytes(data);
            recordCount++;
        }
        return finishResponse(out.setShort(6, recordCount), DnsResponseCode.NOERROR);
    }

    private ByteBuf startResponse(DnsResponseCode code) {
        ByteBuf out = Unpooled.buffer().writeBytes(bytes, 0, questionEnd);
        out.setShort(2, IS_RESPONSE | AUTHORITATIVE | RECURSION_AVAILABLE | (flags(bytes) & RECURSION_DESIRED)
                | (code.intValue() & CODE_MASK));
        return out.setZero(6, HEADER_BYTES - 6);
    }

    private byte[] finishResponse(ByteBuf out, DnsResponseCode code) {
        edns.ifPresent(extension -> extension.writeResponseRecord(out.setShort(10, 1), code));
        return ByteBufUtil.getBytes(out);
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
