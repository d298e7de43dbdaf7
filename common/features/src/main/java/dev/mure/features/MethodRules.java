package dev.mure.features;

import com.google.protobuf.DescriptorProtos.MethodOptions.IdempotencyLevel;
import com.google.protobuf.Descriptors.MethodDescriptor;
import com.google.protobuf.Message;
import dev.mure.v1.Callers;
import dev.mure.v1.MethodOptions;

/** Reads the schema's options for the managers' RPC methods. */
public final class MethodRules {

    private static final String REQUEST_SUFFIX = "Request";

    private MethodRules() {}

    /** Returns the name of the method that takes the request. */
    public static String methodOf(Message request) {
        String name = request.getClass().getSimpleName();
        return name.substring(0, name.length() - REQUEST_SUFFIX.length());
    }

    /** Returns the Control API method that takes the request. */
    public static MethodDescriptor controlMethodOf(Message request) {
        return request.getDescriptorForType().getFile().findServiceByName("Control")
                .findMethodByName(methodOf(request));
    }

    /**
     * True if, judging by its name, a Control API method is read-only and can be served by any manager. The schema has
     * the same information, but loading it would take a fifth of a command's run time.
     */
    public static boolean isReadOnly(String method) {
        return method.startsWith("Get") || method.startsWith("List") || method.equals("Explain");
    }

    /** Returns the callers that are authorized to call the method. */
    public static Callers callers(MethodDescriptor method) {
        return method.getOptions().getExtension(MethodOptions.callers);
    }

    /** True if the holders of deploy certificates may call the method too. */
    public static boolean allowsDeployers(MethodDescriptor method) {
        return method.getOptions().getExtension(MethodOptions.deployers);
    }

    /** True if the method is not idempotent, so that the caller must be informed whether it was executed. */
    public static boolean isMutating(MethodDescriptor method) {
        return method.getOptions().getIdempotencyLevel() == IdempotencyLevel.IDEMPOTENCY_UNKNOWN;
    }

    /** True if only the leader can serve the method. */
    public static boolean requiresLeader(MethodDescriptor method) {
        return switch (method.getOptions().getExtension(MethodOptions.answerer)) {
            case ANSWERER_LEADER -> true;
            case ANSWERER_ASKED, UNRECOGNIZED -> false;
            case ANSWERER_UNSPECIFIED ->
                    method.getOptions().getIdempotencyLevel() != IdempotencyLevel.NO_SIDE_EFFECTS;
        };
    }
}
