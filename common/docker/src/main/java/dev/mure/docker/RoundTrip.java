package dev.mure.docker;

import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Duration;
import com.google.protobuf.Message;
import com.google.protobuf.MessageOrBuilder;
import dev.mure.node.NodeAddress;
import dev.mure.v1.DnsConfig;
import dev.mure.v1.DockerOptions;
import dev.mure.v1.FileTarget;
import dev.mure.v1.IngressPort;
import dev.mure.v1.SecretReference;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.Share;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;

/**
 * Preserves specs across a Docker client's read-modify-write cycle. Such a client reads the whole spec, changes it, and
 * sends all of it back without the fields that it does not support. Fields that Docker cannot express therefore keep
 * their stored value, as do fields that come back unchanged.
 */
public final class RoundTrip {

    private static final int HUNDRED_PERCENT = 100;
    private static final int DEFAULT_MODE = 0444;

    private RoundTrip() {}

    /**
     * Returns a stored spec reduced to what Docker can express.
     *
     * @param slots the service's current number of slots, used to convert percentages to counts
     */
    public static ServiceSpec toDocker(ServiceSpec stored, int slots) {
        ServiceSpec.Builder shown = stored.toBuilder();
        reduce(shown, slots);
        return shown.build();
    }

    private static void reduce(Message.Builder message, int slots) {
        for (FieldDescriptor field : message.getAllFields().keySet()) {
            if (isUnknownToDocker(field)) {
                message.clearField(field);
            } else if (field.getJavaType() == FieldDescriptor.JavaType.MESSAGE) {
                reduceNested(message, field, slots);
            }
        }
        if (message instanceof DnsConfig.Builder dns) {
            for (int i = 0; i < dns.getNameserversCount(); i++) {
                dns.setNameservers(i, NodeAddress.strictIp(dns.getNameservers(i)));
            }
        }
        if (message instanceof SecretReference.Builder secret && !secret.hasFile()) {
            // The secret is only exposed as a variable, but clients treat a secret without a file as an error.
            secret.setFile(
                    FileTarget.newBuilder().setName(secret.getSecretName()).setUid("0").setGid("0")
                            .setMode(DEFAULT_MODE));
        }
    }

    private static void reduceNested(Message.Builder message, FieldDescriptor field, int slots) {
        if (!field.isRepeated()) {
            message.setField(field, reduce((Message) message.getField(field), slots));
            return;
        }
        for (int i = 0; i < message.getRepeatedFieldCount(field); i++) {
            message.setRepeatedField(field, i, reduce((Message) message.getRepeatedField(field, i), slots));
        }
    }

    private static Message reduce(Message nested, int slots) {
        if (nested instanceof Share share && share.getKindCase() == Share.KindCase.PERCENT) {
            return Share.newBuilder().setCount(Math.max(1, Math.ceilDiv(share.getPercent() * slots, HUNDRED_PERCENT)))
                    .build();
        }
        Message.Builder shown = nested.toBuilder();
        reduce(shown, slots);
        return shown.build();
    }

    /**
     * Returns the spec that the client intends, with the stored values restored.
     *
     * @param shown the result of {@link #toDocker} for the stored spec
     */
    public static ServiceSpec fromDocker(ServiceSpec stored, ServiceSpec shown, ServiceSpec sent) {
        ServiceSpec.Builder intended = sent.toBuilder();
        restore(intended, stored, shown);
        if (intended.getTask().getContainer().getHealth().getTestCount() > 0) {
            // A test replaces the probe, which the client can neither see nor remove.
            intended.getTaskBuilder().getContainerBuilder().getHealthBuilder().clearProbe();
        }
        return intended.build();
    }

    private static void restore(Message.Builder sent, MessageOrBuilder stored, MessageOrBuilder shown) {
        for (FieldDescriptor field : sent.getDescriptorForType().getFields()) {
            if (isUnknownToDocker(field)) {
                copy(stored, field, sent);
            } else if (field.isRepeated()) {
                restoreElements(sent, stored, shown, field);
            } else if (isNestedMessage(field)) {
                if (field.getRealContainingOneof() == null || sent.hasField(field)) {
                    restoreNested(sent, stored, shown, field);
                }
            } else if (sent.getField(field).equals(shown.getField(field))) {
                copy(stored, field, sent);
            }
        }
    }

    private static void restoreNested(Message.Builder sent, MessageOrBuilder stored, MessageOrBuilder shown,
            FieldDescriptor field) {
        Message.Builder nested = ((Message) sent.getField(field)).toBuilder();
        restore(nested, (Message) stored.getField(field), (Message) shown.getField(field));
        boolean present =
                !nested.getAllFields().isEmpty() || stored.hasField(field) || field.getRealContainingOneof() != null;
        if (present) {
            sent.setField(field, nested.build());
        } else {
            // Clients send empty objects.
            sent.clearField(field);
        }
    }

    private static void copy(MessageOrBuilder stored, FieldDescriptor field, Message.Builder sent) {
        if (field.isRepeated() ? stored.getRepeatedFieldCount(field) > 0 : stored.hasField(field)) {
            sent.setField(field, stored.getField(field));
        } else if (field.getRealContainingOneof() == null) {
            sent.clearField(field);
        }
    }

    /** Restores, for each element that existed before, the fields that the client does not support. */
    private static void restoreElements(Message.Builder sent, MessageOrBuilder stored, MessageOrBuilder shown,
            FieldDescriptor field) {
        if (sent.getField(field).equals(shown.getField(field))) {
            copy(stored, field, sent);
            return;
        }
        Set<Integer> matched = new HashSet<>();
        for (int i = 0; i < sent.getRepeatedFieldCount(field); i++) {
            Object sentElement = sent.getRepeatedField(field, i);
            int index = IntStream.range(0, shown.getRepeatedFieldCount(field))
                    .filter(candidate -> !matched.contains(candidate)
                            && isSameElement(sentElement, shown.getRepeatedField(field, candidate)))
                    .findFirst()
                    .orElse(-1);
            if (index >= 0 && matched.add(index) && sentElement instanceof Message element) {
                Message.Builder restored = element.toBuilder();
                restore(restored, (Message) stored.getRepeatedField(field, index),
                        (Message) shown.getRepeatedField(field, index));
                sent.setRepeatedField(field, i, restored.build());
            }
        }
    }

    /** True if both are the same element. A port whose number Mure assigned comes back without that number. */
    private static boolean isSameElement(Object sent, Object shown) {
        if (sent instanceof IngressPort port && port.getPublishedPort() == 0 && shown instanceof IngressPort stored) {
            return port.getProtocol() == stored.getProtocol() && port.getTargetPort() == stored.getTargetPort();
        }
        return identity(sent).equals(identity(shown));
    }

    /** Returns the identity of an element, which stays the same when its other fields change. */
    private static Object identity(Object element) {
        return switch (element) {
            case IngressPort port -> List.of(port.getProtocol(), port.getPublishedPort());
            case SecretReference secret -> List.of(secret.getSecretName(), secret.getFile().getName());
            default -> element;
        };
    }

    private static boolean isNestedMessage(FieldDescriptor field) {
        return field.getJavaType() == FieldDescriptor.JavaType.MESSAGE
                && !List.of(Duration.getDescriptor(), Share.getDescriptor()).contains(field.getMessageType());
    }

    static boolean isUnknownToDocker(FieldDescriptor field) {
        return field.getOptions().getExtension(DockerOptions.dockerLacks);
    }
}
