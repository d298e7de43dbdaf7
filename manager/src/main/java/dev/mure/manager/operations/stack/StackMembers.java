package dev.mure.manager.operations.stack;

import dev.mure.docker.StackLabel;
import dev.mure.manager.operations.ObjectLookup;
import dev.mure.manager.operations.RequestChecks;
import dev.mure.manager.planning.storage.backups.BackupRecords;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Label;
import dev.mure.v1.NamedObject;
import dev.mure.v1.NamedObject.KindCase;
import dev.mure.v1.Service;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Finds the objects that belong to a stack, regardless of which tool deployed them. */
public final class StackMembers {

    private StackMembers() {}

    public static RejectedException notFound(String name) {
        return new RejectedException(RejectedException.Kind.NOT_FOUND,
                "stack " + ObjectLookup.formatReference(name)
                        + " not found: 'mure stack ls' lists the existing ones");
    }

    /**
     * Returns the stored record of a stack; empty if it was not deployed as a stack.
     *
     * @throws RejectedException if the stored name differs in case: labels are case-sensitive, names are not
     */
    public static Optional<NamedObject> findRecord(ClusterState state, String name) throws RejectedException {
        Optional<NamedObject> stored = state.objectNamed(KindCase.STACK, name);
        String spelling = stored.map(NamedObject::getName).orElse(name);
        RequestChecks.require(spelling.equals(name),
                "stack " + ObjectLookup.formatReference(name) + ": conflicts with existing stack " + spelling
                        + ": use that spelling");
        return stored;
    }

    /** Returns the stack's services, ordered by name. */
    public static List<Service> services(ClusterState state, String name) {
        return state.services()
                .stream()
                .filter(service -> !service.getRemoved() && StackLabel.belongsTo(service.getLabelsList(), name))
                .sorted(Comparator.comparing(Service::getName))
                .toList();
    }

    /** Returns the stack's secrets, configs and networks, ordered by kind and name, without superseded versions. */
    public static List<NamedObject> objects(ClusterState state, String name) {
        return Stream.of(KindCase.SECRET, KindCase.CONFIG, KindCase.NETWORK)
                .flatMap(kind -> state.objects(kind).stream().sorted(Comparator.comparing(NamedObject::getName)))
                .filter(object -> !object.getSuperseded() && StackLabel.belongsTo(object.getLabelsList(), name))
                .toList();
    }

    /** Returns the backup records of the volumes whose policy the stack defines. */
    public static List<NamedObject> backups(ClusterState state, String name) {
        return BackupRecords.all(state).stream()
                .filter(record -> StackLabel.belongsTo(record.getLabelsList(), name)).toList();
    }

    /** Describes the stack that owns an object, for error messages. */
    static String describeOwner(List<Label> labels) {
        return StackLabel.stackOf(labels).map(stack -> "stack " + ObjectLookup.formatReference(stack))
                .orElse("no stack");
    }
}
