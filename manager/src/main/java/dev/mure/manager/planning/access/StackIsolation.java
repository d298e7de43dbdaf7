package dev.mure.manager.planning.access;

import com.google.protobuf.Message;
import dev.mure.docker.StackLabel;
import dev.mure.manager.state.spec.FileReference;
import dev.mure.manager.state.spec.TaskNetworks;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.BackupDestination;
import dev.mure.v1.Domain;
import dev.mure.v1.Meta;
import dev.mure.v1.NamedObject;
import dev.mure.v1.NamedObject.KindCase;
import dev.mure.v1.Node;
import dev.mure.v1.NodeDescription;
import dev.mure.v1.Revision;
import dev.mure.v1.Service;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.SnapshotRecord;
import dev.mure.v1.StackRollout;
import dev.mure.v1.StackStep;
import dev.mure.v1.Task;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;

/** Builds a state in which one stack is alone, so that no lookup, list or message can reveal another. */
public final class StackIsolation {

    /** The name of a slot, or its beginning at the end of a shortened text. */
    private static final Pattern SLOT_NAME = Pattern.compile("([\\w-]++)(?:\\.\\d+|\\.?(?=…))");

    private static final String OUTSIDE_FAILURE = "a service outside the stack failed";

    private final ClusterState state;
    private final String stack;
    private final List<SnapshotRecord> records = new ArrayList<>();
    /** The ids of the secrets, configs and networks that the stack uses, whoever owns them. */
    private final Set<String> usedIds = new HashSet<>();

    private StackIsolation(ClusterState state, String stack) {
        this.state = state;
        this.stack = stack;
    }

    /** Returns the state without the services, tasks, stacks, secrets, configs, networks and events of others. */
    public static ClusterState of(ClusterState state, String stack) {
        return new StackIsolation(state, stack).build();
    }

    /** Returns the message of a stack's rollout as its deployers see it. */
    public static String visibleMessage(ClusterState state, String stack, StackRollout rollout) {
        StackRollout.Builder visible = rollout.toBuilder();
        new StackIsolation(state, stack).removeOtherSteps(visible);
        return visible.getMessage();
    }

    /** Returns the properties of a node by which a client chooses the platform of a build. */
    public static Node placementView(Node node) {
        Node.Builder view = Node.newBuilder().setId(node.getId()).setName(node.getName()).setState(node.getState())
                .setAvailability(node.getAvailability()).addAllLabels(node.getLabelsList());
        if (node.hasManager()) {
            view.getManagerBuilder().setGrpcAddress(node.getManager().getGrpcAddress());
        }
        NodeDescription description = node.getDescription();
        view.getDescriptionBuilder().setOs(description.getOs()).setArchitecture(description.getArchitecture())
                .addAllEmulatedArchitectures(description.getEmulatedArchitecturesList())
                .setRuntime(description.getRuntime()).addAllEngineLabels(description.getEngineLabelsList())
                .setTrafficAddress(description.getTrafficAddress());
        return view.build();
    }

    private ClusterState build() {
        state.cluster().ifPresent(cluster -> records
                .add(SnapshotRecord.newBuilder().setCluster(cluster.toBuilder().clearClientCertificates()
                        .clearRolledBackServices().addAllRolledBackServices(cluster.getRolledBackServicesList().stream()
                                .filter(service -> service.getStack().equals(stack)).toList()))
                        .build()));
        state.nodes().forEach(node -> records.add(SnapshotRecord.newBuilder().setNode(node).build()));
        for (Service service : state.services()) {
            if (StackLabel.belongsTo(service.getLabelsList(), stack)) {
                addService(service);
            }
        }
        for (NamedObject backups : state.objects(KindCase.VOLUME_BACKUPS)) {
            if (StackLabel.belongsTo(backups.getLabelsList(), stack)) {
                for (BackupDestination destination : backups.getVolumeBackups().getPolicy().getDestinationsList()) {
                    useNewest(KindCase.SECRET, destination.getCredentialsSecret());
                    useNewest(KindCase.SECRET, destination.getPasswordSecret());
                }
            }
        }
        for (NamedObject object : state.objects()) {
            if (isVisible(object)) {
                addRedacted(SnapshotRecord.newBuilder().setNamed(object.hasStack() ? withOwnSteps(object) : object),
                        object.getMeta());
            }
        }
        return ClusterState.restore(state.snapshotHeader().build(), records.iterator());
    }

    private void addService(Service service) {
        addRedacted(SnapshotRecord.newBuilder().setService(service), service.getMeta());
        for (Revision revision : state.revisionsOf(service.getId())) {
            records.add(SnapshotRecord.newBuilder().setRevision(revision).build());
            usedIds.addAll(TaskNetworks.of(revision.getTask()));
            for (FileReference file : FileReference.in(revision.getTask()).toList()) {
                usedIds.add(file.id());
                useNewest(file.kind(), file.name());
            }
        }
        for (Domain domain : service.getEndpoint().getDomainsList()) {
            useNewest(KindCase.SECRET, domain.getCertificate());
            useNewest(KindCase.SECRET, domain.getBasicAuth());
        }
        state.rollout(service.getId())
                .ifPresent(rollout -> addRedacted(SnapshotRecord.newBuilder().setRollout(rollout), rollout.getMeta()));
        for (Task task : state.tasksOfService(service.getId())) {
            addRedacted(SnapshotRecord.newBuilder().setTask(task), task.getMeta());
        }
    }

    private void addRedacted(SnapshotRecord.Builder record, Meta meta) {
        List<String> others = meta.getPortHoldersList().stream().filter(name -> !isOwnService(name)).toList();
        records.add(others.isEmpty() ? record.build() : (SnapshotRecord) redact(record.build(), others));
    }

    /** Removes the slots of these services from all errors and messages. Specs have neither. */
    private static Message redact(Message message, List<String> services) {
        Message.Builder redacted = message.toBuilder();
        message.getAllFields().forEach((field, value) -> {
            if (value instanceof String text && List.of("error", "message").contains(field.getName())) {
                redacted.setField(field, SLOT_NAME.matcher(text)
                        .replaceAll(slot -> services.contains(slot.group(1)) ? "another service" : slot.group()));
            } else if (value instanceof Meta meta) {
                redacted.setField(field, meta.toBuilder().clearPortHolders().build());
            } else if (value instanceof Message part && !(part instanceof ServiceSpec)) {
                redacted.setField(field, redact(part, services));
            } else if (value instanceof List<?> parts && parts.getFirst() instanceof Message) {
                redacted.setField(field, parts.stream().map(part -> redact((Message) part, services)).toList());
            }
        });
        return redacted.build();
    }

    private boolean isOwnService(String name) {
        return state.serviceByName(name).filter(service -> StackLabel.belongsTo(service.getLabelsList(), stack))
                .isPresent();
    }

    private void useNewest(KindCase kind, String name) {
        state.objectNamed(kind, name).ifPresent(object -> usedIds.add(object.getId()));
    }

    private boolean isVisible(NamedObject object) {
        return switch (object.getKindCase()) {
            case STACK -> object.getName().equals(stack);
            case SECRET, CONFIG, NETWORK ->
                    usedIds.contains(object.getId()) || StackLabel.belongsTo(object.getLabelsList(), stack);
            // These have no owner. Deployers cannot list them, and reach them only through their own services.
            case IMAGE, VOLUME, VOLUME_MOVE, CERTIFICATE, ACME_ACCOUNT, INTERNAL_AUTHORITY -> true;
            default -> false;
        };
    }

    /** An admin's deployment also updates the services of other stacks that use one of its secrets. */
    private NamedObject withOwnSteps(NamedObject object) {
        NamedObject.Builder own = object.toBuilder();
        removeOtherSteps(own.getStackBuilder().getRolloutBuilder());
        if (object.getStack().hasPrevious()) {
            removeOtherSteps(own.getStackBuilder().getPreviousBuilder());
        }
        return own.build();
    }

    private void removeOtherSteps(StackRollout.Builder rollout) {
        for (int i = rollout.getStepsCount() - 1; i >= 0; i--) {
            StackStep step = rollout.getSteps(i);
            boolean own = state.serviceByName(step.getServiceName())
                    .map(service -> StackLabel.belongsTo(service.getLabelsList(), stack)).orElse(!step.getFilesOnly());
            if (own) {
                continue;
            }
            rollout.removeSteps(i);
            if (rollout.getFailedService().equals(step.getServiceName())) {
                rollout.setMessage(OUTSIDE_FAILURE).clearFailedService().clearFailure();
            } else if (mentions(rollout.getMessage(), step.getServiceName())) {
                rollout.setMessage(rollout.getFailedService().isEmpty()
                        ? OUTSIDE_FAILURE
                        : rollout.getFailedService() + " failed");
            }
        }
    }

    private static boolean mentions(String message, String service) {
        return Pattern.compile("(?<![\\w-])" + Pattern.quote(service) + "(?![\\w-])").matcher(message).find();
    }
}
