package dev.mure.manager.api.common;

import com.google.protobuf.Descriptors;
import io.grpc.MethodDescriptor;
import io.grpc.protobuf.ProtoMethodDescriptorSupplier;

/** Maps a gRPC method descriptor to its protobuf descriptor. */
public final class MethodSchema {

    private MethodSchema() {}

    public static Descriptors.MethodDescriptor of(MethodDescriptor<?, ?> method) {
        if (method.getSchemaDescriptor() instanceof ProtoMethodDescriptorSupplier schema) {
            return schema.getMethodDescriptor();
        }
        throw new IllegalArgumentException(method.getFullMethodName() + " has no schema");
    }

    /** True for the streams whose messages grow with the state. The other streams send data in small chunks. */
    public static boolean isWatch(io.grpc.MethodDescriptor<?, ?> method) {
        return of(method).getName().startsWith("Watch");
    }
}
