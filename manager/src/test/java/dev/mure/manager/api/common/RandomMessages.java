package dev.mure.manager.api.common;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import java.util.List;
import java.util.Random;

/** Generates messages of any type with random field values: well-formed, but otherwise arbitrary. */
public final class RandomMessages {

    private static final int MAX_DEPTH = 6;
    private static final List<String> STRINGS =
            List.of("", "web", "s1", "0123456789abcdefghijklmno", "A=1", "redis:3.0.6",
                    "node.role==worker", "/", "\0", "x".repeat(5_000), "é🂡", "../..", "-1", "CMD", "NONE", "SIGTERM",
                    "m1", "n1");
    private static final List<Long> NUMBERS =
            List.of(0L, 1L, -1L, 2L, 100L, 1_000_000_000L, 1L << 20, (long) Integer.MAX_VALUE,
                    (long) Integer.MIN_VALUE, Long.MAX_VALUE, Long.MIN_VALUE);
    private static final List<Double> DOUBLES =
            List.of(0.0, -0.0, 0.5, 1.0, -1.0, Double.NaN, Double.POSITIVE_INFINITY, Double.MAX_VALUE,
                    Double.MIN_VALUE);

    private final Random random;

    public RandomMessages(Random random) {
        this.random = random;
    }

    /** Returns a random message of the prototype's type. */
    public Message generate(Message prototype) {
        return generate(prototype, 0);
    }

    private Message generate(Message prototype, int depth) {
        Message.Builder builder = prototype.newBuilderForType();
        for (FieldDescriptor field : prototype.getDescriptorForType().getFields()) {
            if (random.nextInt(3) == 0) {
                continue;
            }
            boolean isMessage = field.getJavaType() == FieldDescriptor.JavaType.MESSAGE;
            if (isMessage && depth >= MAX_DEPTH) {
                continue;
            }
            for (int i = field.isRepeated() ? random.nextInt(4) : 1; i > 0; i--) {
                Object value =
                        isMessage ? generate(builder.newBuilderForField(field).build(), depth + 1) : value(field);
                if (field.isRepeated()) {
                    builder.addRepeatedField(field, value);
                } else {
                    builder.setField(field, value);
                }
            }
        }
        return builder.build();
    }

    private Object value(FieldDescriptor field) {
        return switch (field.getJavaType()) {
            case INT -> pick(NUMBERS).intValue();
            case LONG -> pick(NUMBERS);
            case FLOAT -> pick(DOUBLES).floatValue();
            case DOUBLE -> pick(DOUBLES);
            case BOOLEAN -> random.nextBoolean();
            case STRING -> pick(STRINGS);
            case BYTE_STRING -> ByteString.copyFromUtf8(pick(STRINGS));
            case ENUM -> enumValue(field);
            case MESSAGE -> throw new IllegalArgumentException("not a single value: " + field);
        };
    }

    /** Occasionally returns a value that this version does not know. */
    private EnumValueDescriptor enumValue(FieldDescriptor field) {
        return random.nextInt(10) == 0
                ? field.getEnumType().findValueByNumberCreatingIfUnknown(99)
                : pick(field.getEnumType().getValues());
    }

    private <T> T pick(List<T> list) {
        return list.get(random.nextInt(list.size()));
    }
}
