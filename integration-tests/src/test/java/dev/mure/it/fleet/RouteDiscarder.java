package dev.mure.it.fleet;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.WireFormat;
import dev.mure.v1.ManagerMessage;
import dev.mure.v1.Routes;
import io.grpc.MethodDescriptor.Marshaller;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.concurrent.atomic.LongAdder;

/**
 * Parses a manager's messages, but of its routes only the fields that an acknowledgement needs. A route table for each
 * simulated node would take gigabytes of one heap, and the benchmark would measure its own garbage collector.
 */
record RouteDiscarder<T>(Marshaller<T> parser, LongAdder routeMessages) implements Marshaller<T> {

    @Override
    public InputStream stream(T message) {
        return parser.stream(message);
    }

    @Override
    public T parse(InputStream stream) {
        try {
            byte[] message = new byte[stream.available()];
            int _ = stream.readNBytes(message, 0, message.length);
            return parser.parse(new ByteArrayInputStream(withoutRoutes(message)));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private byte[] withoutRoutes(byte[] message) throws IOException {
        CodedInputStream input = CodedInputStream.newInstance(message);
        if (WireFormat.getTagFieldNumber(input.readTag()) != ManagerMessage.ROUTES_FIELD_NUMBER) {
            return message;
        }
        routeMessages.increment();
        input.pushLimit(input.readRawVarint32());
        Routes.Builder routes = Routes.newBuilder();
        for (int tag = input.readTag(); tag != 0; tag = input.readTag()) {
            switch (WireFormat.getTagFieldNumber(tag)) {
                case Routes.INDEX_FIELD_NUMBER -> routes.setIndex(input.readUInt64());
                case Routes.MORE_FIELD_NUMBER -> routes.setMore(input.readBool());
                default -> input.skipField(tag);
            }
        }
        return ManagerMessage.newBuilder().setRoutes(routes).build().toByteArray();
    }
}
