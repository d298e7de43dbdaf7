package dev.mure.spec;

import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.List;
import java.util.Map;

/**
 * Enforces the limits that apply to every Control API request: its total size, and the length of each list and string
 * in it.
 */
public final class RequestSizes {

    /** A message of at most this size cannot exceed the limit on list length or string length. */
    private static final int HARMLESS_BYTES = Math.min(SpecLimits.ELEMENTS, SpecLimits.TEXT_BYTES);

    private RequestSizes() {}

    public static void check(Message request) throws InvalidSpecException {
        ProblemCollector.enforce(check -> {
            if (checkTotal(request, check)) {
                checkParts(request, check);
            }
        });
    }

    static boolean checkTotal(Message request, ProblemCollector check) {
        int size = request.getSerializedSize();
        return check.require(size <= SpecLimits.REQUEST_BYTES,
                "the request has " + size + " bytes: at most " + SpecLimits.REQUEST_BYTES + " (1 MiB) are allowed");
    }

    static void checkParts(Message message, ProblemCollector whole) {
        if (message.getSerializedSize() <= HARMLESS_BYTES) {
            return;
        }
        for (Map.Entry<FieldDescriptor, Object> field : message.getAllFields().entrySet()) {
            ProblemCollector check = whole.field(field.getKey().getName(), field.getKey().getName());
            Collection<?> values = field.getValue() instanceof List<?> list ? list : List.of(field.getValue());
            if (checkLength(values, check)) {
                values.forEach(value -> checkValue(value, check));
            }
        }
    }

    static boolean checkLength(Collection<?> values, ProblemCollector check) {
        return check.require(values.size() <= SpecLimits.ELEMENTS,
                "has " + values.size() + " elements: at most " + SpecLimits.ELEMENTS + " are allowed");
    }

    private static void checkValue(Object value, ProblemCollector check) {
        if (value instanceof Message inner) {
            checkParts(inner, check);
        } else if (value instanceof String text && isTooLong(text)) {
            check.fail(SpecValidation.quoted(text) + " is too long: at most " + SpecLimits.TEXT_BYTES
                    + " bytes are allowed");
        }
    }

    /** A UTF-16 code unit takes at most three bytes in UTF-8, so most strings need not be encoded. */
    private static boolean isTooLong(String text) {
        return text.length() > SpecLimits.TEXT_BYTES / 3
                && text.getBytes(StandardCharsets.UTF_8).length > SpecLimits.TEXT_BYTES;
    }
}
