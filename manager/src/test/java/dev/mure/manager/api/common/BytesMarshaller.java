package dev.mure.manager.api.common;

import io.grpc.MethodDescriptor;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;

/** Passes messages of any type through as raw wire bytes. */
public final class BytesMarshaller implements MethodDescriptor.Marshaller<byte[]> {

    /** Returns a descriptor for the same method, with byte arrays as its messages. */
    public static MethodDescriptor<byte[], byte[]> of(MethodDescriptor<?, ?> method, MethodDescriptor.MethodType type) {
        return MethodDescriptor.newBuilder(new BytesMarshaller(), new BytesMarshaller())
                .setType(type)
                .setFullMethodName(method.getFullMethodName())
                .build();
    }

    @Override
    public InputStream stream(byte[] value) {
        return new ByteArrayInputStream(value);
    }

    @Override
    public byte[] parse(InputStream stream) {
        try {
            return stream.readAllBytes();
        } catch (IOException e) {
            throw new IllegalStateException(e);
        }
    }
}
