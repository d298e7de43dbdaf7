package dev.mure.spec;

import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Duration;
import com.google.protobuf.Message;
import dev.mure.node.ShellQuoting;
import dev.mure.v1.Difference;
import dev.mure.v1.EndpointSpec;
import dev.mure.v1.Label;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.ServiceVersion;
import dev.mure.v1.Share;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;

/**
 * Computes the field-by-field differences between two specs: {@code image: redis:3.0.6 -> redis:3.0.7}.
 */
public final class SpecDifference {

    /** The field of the label with which a stack repeats a service's image. */
    public static final String IMAGE_LABEL = "labels.com.docker.stack.image";

    private static final String NONE = "(none)";
    private static final int MAX_LENGTH = 200;
    /** Number of characters shown before the first difference in values that are too long to show in full. */
    private static final int CONTEXT = 40;
    private static final String IMAGE = "task.container.image";

    private final List<Difference> differences = new ArrayList<>();

    private SpecDifference() {}

    /** Returns the differences, with placeholders for the values of variables. */
    public static List<Difference> of(ServiceSpec before, ServiceSpec after) {
        Map<String, Difference> visible = withValues(Variables.hideAll(before), Variables.hideAll(after)).stream()
                .collect(Collectors.toMap(Difference::getField, difference -> difference, (first, _) -> first));
        // A field that no longer differs has differed only in such a value.
        return withValues(before, after).stream().map(Difference::getField)
                .map(field -> visible.getOrDefault(field, ofField(field)
                        .setBefore(Variables.PLACEHOLDER).setAfter(Variables.PLACEHOLDER).build()))
                .toList();
    }

    /** Also compares the digests if both versions have one, and the same image name. */
    public static List<Difference> of(ServiceVersion before, ServiceVersion after) {
        List<Difference> differences = new ArrayList<>(of(before.getSpec(), after.getSpec()));
        if (!before.getImageDigest().isEmpty() && !after.getImageDigest().isEmpty()
                && !before.getImageDigest().equals(after.getImageDigest())
                && differences.stream().noneMatch(found -> found.getField().equals(IMAGE))) {
            differences.addFirst(
                    ofField("image_digest").setBefore(before.getImageDigest()).setAfter(after.getImageDigest())
                            .build());
        }
        return List.copyOf(differences);
    }

    /** Returns the differences, including the values of variables, for a user who has asked for them. */
    public static List<Difference> withValues(ServiceSpec before, ServiceSpec after) {
        SpecDifference difference = new SpecDifference();
        difference.compare("", withEndpointMode(before), withEndpointMode(after));
        if (difference.differences.stream().anyMatch(found -> found.getField().equals(IMAGE))) {
            // A stack's label only repeats the image.
            difference.differences.removeIf(found -> found.getField().equals(IMAGE_LABEL));
        }
        return List.copyOf(difference.differences);
    }

    /** Starts a difference in the field with this path, which gets its {@linkplain SettingNames name}. */
    public static Difference.Builder ofField(String path) {
        return Difference.newBuilder().setField(path).setSetting(SettingNames.of(path));
    }

    /** A stored spec omits an endpoint that has only the default mode. */
    private static ServiceSpec withEndpointMode(ServiceSpec spec) {
        if (spec.getEndpoint().getMode() != EndpointSpec.Mode.MODE_UNSPECIFIED) {
            return spec;
        }
        return spec.toBuilder().setEndpoint(spec.getEndpoint().toBuilder().setMode(EndpointSpec.Mode.VIP)).build();
    }

    /** Formats a difference as a human-readable line, with short image digests. */
    public static String format(Difference difference) {
        String setting = SettingNames.of(difference.getField());
        // The values of the restart counter mean nothing to a user.
        return setting.equals(SettingNames.RESTART) ? setting : setting + ": " + formatValues(difference);
    }

    /** Formats a difference without the name of its setting, such as {@code 2 -> 3}. */
    public static String formatValues(Difference difference) {
        if (List.of(difference.getBefore(), difference.getAfter()).contains(Variables.PLACEHOLDER)) {
            return !difference.hasBefore() ? "added" : difference.hasAfter() ? "changed" : "removed";
        }
        UnaryOperator<String> shown = SettingNames.of(difference.getField()).equals(SettingNames.IMAGE_DIGEST)
                ? ReleaseText::shortDigest
                : UnaryOperator.identity();
        return (difference.hasBefore() ? shown.apply(difference.getBefore()) : NONE)
                + " -> " + (difference.hasAfter() ? shown.apply(difference.getAfter()) : NONE);
    }

    private void compare(String path, Message before, Message after) {
        for (FieldDescriptor field : before.getDescriptorForType().getFields()) {
            Object oldValue = before.getField(field);
            Object newValue = after.getField(field);
            boolean samePresence = !field.hasPresence() || before.hasField(field) == after.hasField(field);
            if (!oldValue.equals(newValue) || !samePresence) {
                compare(path + field.getName(), field, before, after);
            }
        }
    }

    private void compare(String path, FieldDescriptor field, Message before, Message after) {
        if (field.isRepeated()) {
            compareLists(path, (List<?>) before.getField(field), (List<?>) after.getField(field));
        } else if (field.getJavaType() == FieldDescriptor.JavaType.MESSAGE
                && !isScalarMessage(before.getField(field))) {
            compare(path + '.', (Message) before.getField(field), (Message) after.getField(field));
        } else {
            add(path, formatValue(before, field), formatValue(after, field));
        }
    }

    /** Compares labels and environment variables key by key, and other lists as a whole. */
    private void compareLists(String path, List<?> before, List<?> after) {
        List<?> nonEmpty = before.isEmpty() ? after : before;
        boolean keyed = nonEmpty.getFirst() instanceof Label || path.endsWith(".env");
        if (!keyed) {
            addLists(path, before, after);
            return;
        }
        Map<String, String> oldValue = byKey(before);
        Map<String, String> newValue = byKey(after);
        TreeSet<String> keys = new TreeSet<>(oldValue.keySet());
        keys.addAll(newValue.keySet());
        if (oldValue.equals(newValue)) {
            addLists(path, before, after);
        }
        for (String key : keys) {
            add(path + '.' + key, oldValue.getOrDefault(key, NONE), newValue.getOrDefault(key, NONE));
        }
    }

    /** Quotes the elements if the lists would otherwise read the same, as after splitting an argument in two. */
    private void addLists(String path, List<?> before, List<?> after) {
        UnaryOperator<String> quoting = UnaryOperator.identity();
        if (formatList(before, quoting).equals(formatList(after, quoting))) {
            quoting = ShellQuoting::quote;
        }
        add(path, formatList(before, quoting), formatList(after, quoting));
    }

    private static Map<String, String> byKey(List<?> entries) {
        Map<String, String> values = new TreeMap<>();
        for (Object entry : entries) {
            if (entry instanceof Label label) {
                values.put(label.getKey(), label.getValue());
            } else {
                String variable = (String) entry;
                int equals = variable.indexOf('=');
                values.put(variable.substring(0, equals), variable.substring(equals + 1));
            }
        }
        return values;
    }

    private void add(String path, String before, String after) {
        if (!before.equals(after)) {
            Difference.Builder difference = ofField(sanitize(path));
            int start = excerptStart(before, after);
            if (!before.equals(NONE)) {
                difference.setBefore(excerpt(before, start));
            }
            if (!after.equals(NONE)) {
                difference.setAfter(excerpt(after, start));
            }
            differences.add(difference.build());
        }
    }

    /** Returns the index from which to show two different strings, so that their first difference is visible. */
    private static int excerptStart(String before, String after) {
        if (Math.max(before.length(), after.length()) <= MAX_LENGTH) {
            return 0;
        }
        int common = Arrays.mismatch(before.toCharArray(), after.toCharArray());
        int start = common <= 2 * CONTEXT ? 0 : common - CONTEXT;
        return start > 0 && Character.isLowSurrogate(before.charAt(start)) ? start - 1 : start;
    }

    private static String excerpt(String text, int start) {
        return (start == 0 ? "" : "…") + sanitize(text.substring(start));
    }

    private static boolean isScalarMessage(Object message) {
        return message instanceof Duration || message instanceof Share;
    }

    private static String formatValue(Message holder, FieldDescriptor field) {
        if (field.hasPresence() && !holder.hasField(field)) {
            return NONE;
        }
        Object value = holder.getField(field);
        return value instanceof String string && string.isEmpty() ? NONE : SpecValueText.format(field, value);
    }

    private static String formatList(List<?> values, UnaryOperator<String> quoting) {
        return values.isEmpty()
                ? NONE
                : values.stream().map(SpecValueText::format).map(quoting).collect(Collectors.joining(" "));
    }

    private static String sanitize(String text) {
        String line = text.codePoints()
                .limit(MAX_LENGTH)
                .map(c -> Character.isISOControl(c) ? '?' : c)
                .collect(StringBuilder::new, StringBuilder::appendCodePoint, StringBuilder::append)
                .toString();
        return text.codePointCount(0, text.length()) > MAX_LENGTH ? line + '…' : line;
    }
}
