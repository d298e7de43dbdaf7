package dev.mure.docker;

import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Duration;
import com.google.protobuf.Message;
import com.google.protobuf.MessageOrBuilder;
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

    private static final int WHOLE = 100;
    private static final int READABLE = 0444;

    private RoundTrip() {}

    /**
     * Returns a stored spec reduced to what Docker can express.
     *
     * @param slots the service's current number of slots, used to convert percentages to counts
     */
    public static ServiceSpec shown(ServiceSpec stored, int slots) {
        ServiceSpec.Builder shown = stored.toBuilder();
        express(shown, slots);
        return shown.build();
    }

    private static void express(Message.Builder message, int slots) {
        for (FieldDescriptor field : message.getAllFields().keySet()) {
            if (isLackingInDocker(field)) {
                message.clearField(field);
            } else if (field.getJavaType() == FieldDescriptor.JavaType.MESSAGE) {
                expressParts(message, field, slots);
            }
        }
        if (message instanceof SecretReference.Builder secret && !secret.hasFile()) {
            // The secret is only exposed as a variable, but clients treat a secret without a file as an error.
            secret.setFile(
                    FileTarget.newBuilder().setName(secret.getSecretName()).setUid("0").setGid("0").setMode(READABLE));
        }
    }

    private static void expressParts(Message.Builder message, FieldDescriptor field, int slots) {
        if (!field.isRepeated()) {
            message.setField(field, express((Message) message.getField(field), slots));
            return;
        }
        for (int i = 0; i < message.getRepeatedFieldCount(field); i++) {
            message.setRepeatedField(field, i, express((Message) message.getRepeatedField(field, i), slots));
        }
    }

    private static Message express(Message part, int slots) {
        if (part instanceof Share share && share.getKindCase() == Share.KindCase.PERCENT) {
            return Share.newBuilder().setCount(Math.max(1, Math.ceilDiv(share.getPercent() * slots, WHOLE))).build();
        }
        Message.Builder shown = part.toBuilder();
        express(shown, slots);
        return shown.build();
    }

    /**
     * Returns the spec that the client intends, with the stored values restored.
     *
     * @param shown the result of {@link #toDocker} for the stored spec
     */
    public static ServiceSpec returned(ServiceSpec stored, ServiceSpec shown, ServiceSpec sent) {
        ServiceSpec.Builder meant = sent.toBuilder();
        restore(meant, stored, shown);
        return meant.build();
    }

    private static void restore(Message.Builder sent, MessageOrBuilder stored, MessageOrBuilder shown) {
        for (FieldDescriptor field : sent.getDescriptorForType().getFields()) {
            if (isLackingInDocker(field)) {
                copy(stored, field, sent);
            } else if (field.isRepeated()) {
                restoreElements(sent, stored, shown, field);
            } else if (isPart(field)) {
                if (field.getRealContainingOneof() == null || sent.hasField(field)) {
                    restorePart(sent, stored, shown, field);
                }
            } else if (sent.getField(field).equals(shown.getField(field))) {
                copy(stored, field, sent);
            }
        }
    }

    private static void restorePart(Message.Builder sent, MessageOrBuilder stored, MessageOrBuilder shown,
            FieldDescriptor field) {
        Message.Builder part = ((Message) sent.getField(field)).toBuilder();
        restore(part, (Message) stored.getField(field), (Message) shown.getField(field));
        boolean isThere =
                !part.getAllFields().isEmpty() || stored.hasField(field) || field.getRealContainingOneof() != null;
        if (isThere) {
            sent.setField(field, part.build());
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
        Set<Integer> found = new HashSet<>();
        for (int i = 0; i < sent.getRepeatedFieldCount(field); i++) {
            Object given = sent.getRepeatedField(field, i);
            int index = IntStream.range(0, shown.getRepeatedFieldCount(field))
                    .filter(at -> !found.contains(at) && isSame(given, shown.getRepeatedField(field, at)))
                    .findFirst()
                    .orElse(-1);
            if (index >= 0 && found.add(index) && given instanceof Message element) {
                Message.Builder restored = element.toBuilder();
                restore(restored, (Message) stored.getRepeatedField(field, index),
                        (Message) shown.getRepeatedField(field, index));
                sent.setRepeatedField(field, i, restored.build());
            }
        }
    }

    /** True if both are the same element. A port whose number Mure assigned comes back without that number. */
    private static boolean isSame(Object sent, Object shown) {
        if (sent instanceof IngressPort port && port.getPublishedPort() == 0 && shown instanceof IngressPort stored) {
            return port.getProtocol() == stored.getProtocol() && port.getTargetPort() == stored.getTargetPort();
        }
        return key(sent).equals(key(shown));
    }

    /** Returns the identity of an element, which stays the same when its other fields change. */
    private static Object key(Object element) {
        return switch (element) {
            case IngressPort port -> List.of(port.getProtocol(), port.getPublishedPort());
            case SecretReference secret -> List.of(secret.getSecretName(), secret.getFile().getName());
            default -> element;
        };
    }

    private static boolean isPart(FieldDescriptor field) {
        return field.getJavaType() == FieldDescriptor.JavaType.MESSAGE
                && !List.of(Duration.getDescriptor(), Share.getDescriptor()).contains(field.getMessageType());
    }

    static boolean isLackingInDocker(FieldDescriptor field) {
        return field.getOptions().getExtension(DockerOptions.dockerLacks);
    }
}
