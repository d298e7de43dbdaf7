package dev.mure.manager.api.grpc;

import dev.mure.features.MethodRules;
import dev.mure.manager.api.common.Caller;
import dev.mure.manager.api.common.MethodSchema;
import dev.mure.v1.Callers;
import dev.mure.v1.ControlGrpc;
import dev.mure.v1.DispatchGrpc;
import dev.mure.v1.EnrolmentGrpc;
import dev.mure.v1.PeerGrpc;
import io.grpc.MethodDescriptor;
import io.grpc.ServiceDescriptor;
import io.grpc.health.v1.HealthGrpc;
import io.grpc.reflection.v1.ServerReflectionGrpc;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Maps each gRPC method to the kinds of caller that may call it. The rules for Mure's own methods come from the schema.
 * A method without a rule is denied to all.
 */
final class AccessTable {

    private static final Set<Caller.Kind> ANY_CALLER = EnumSet.allOf(Caller.Kind.class);
    private static final Set<Caller.Kind> HEALTH_WATCHERS =
            EnumSet.complementOf(EnumSet.of(Caller.Kind.NOBODY, Caller.Kind.DEPLOYER));

    private static final Map<String, Set<Caller.Kind>> TABLE = buildTable();

    private AccessTable() {}

    private static Map<String, Set<Caller.Kind>> buildTable() {
        Map<String, Set<Caller.Kind>> table = new HashMap<>();
        for (ServiceDescriptor service : List.of(ControlGrpc.getServiceDescriptor(),
                DispatchGrpc.getServiceDescriptor(),
                PeerGrpc.getServiceDescriptor(), EnrolmentGrpc.getServiceDescriptor())) {
            service.getMethods()
                    .forEach(method -> table.put(method.getFullMethodName(),
                            kinds(method)));
        }
        putAllMethods(table, HealthGrpc.getServiceDescriptor(), HEALTH_WATCHERS);
        putAllMethods(table, ServerReflectionGrpc.getServiceDescriptor(), kinds(Callers.CALLERS_READERS));
        putAllMethods(table, io.grpc.reflection.v1alpha.ServerReflectionGrpc.getServiceDescriptor(),
                kinds(Callers.CALLERS_READERS));
        table.put(HealthGrpc.getCheckMethod().getFullMethodName(), ANY_CALLER);
        return Map.copyOf(table);
    }

    private static void putAllMethods(Map<String, Set<Caller.Kind>> table, ServiceDescriptor service,
            Set<Caller.Kind> allowed) {
        service.getMethods().forEach(method -> table.put(method.getFullMethodName(), allowed));
    }

    private static Set<Caller.Kind> kinds(MethodDescriptor<?, ?> method) {
        Set<Caller.Kind> kinds = EnumSet.noneOf(Caller.Kind.class);
        kinds.addAll(kinds(MethodRules.callers(MethodSchema.of(method))));
        if (MethodRules.allowsDeployers(MethodSchema.of(method))) {
            kinds.add(Caller.Kind.DEPLOYER);
        }
        return kinds;
    }

    private static Set<Caller.Kind> kinds(Callers callers) {
        return switch (callers) {
            case CALLERS_ALL -> ANY_CALLER;
            case CALLERS_NODES -> EnumSet.of(Caller.Kind.WORKER, Caller.Kind.MANAGER);
            case CALLERS_MANAGERS -> EnumSet.of(Caller.Kind.MANAGER);
            case CALLERS_ADMINS -> EnumSet.of(Caller.Kind.MANAGER, Caller.Kind.OPERATOR);
            case CALLERS_READERS -> EnumSet.of(Caller.Kind.MANAGER, Caller.Kind.OPERATOR, Caller.Kind.READER);
            case CALLERS_NOBODY, UNRECOGNIZED -> Set.of();
        };
    }

    /** True if this kind of caller may call the method with the given full name. */
    static boolean allows(Caller.Kind caller, String method) {
        return TABLE.getOrDefault(method, Set.of()).contains(caller);
    }
}
