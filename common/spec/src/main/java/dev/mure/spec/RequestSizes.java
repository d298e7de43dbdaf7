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
    private static final int SAFE_MESSAGE_BYTES = Math.min(SpecLimits.ELEMENTS, SpecLimits.TEXT_BYTES);

    private RequestSizes() {}

    public static void check(Message request) throws InvalidSpecException {
        ProblemCollector.enforce(problems -> {
            if (checkTotal(request, problems)) {
                checkFields(request, problems);
            }
        });
    }

    static boolean checkTotal(Message request, ProblemCollector problems) {
        int size = request.getSerializedSize();
        return problems.require(size <= SpecLimits.REQUEST_BYTES,
                "the request has " + size + " bytes: at most " + SpecLimits.REQUEST_BYTES + " (1 MiB) are allowed");
    }

    static void checkFields(Message message, ProblemCollector parent) {
        if (message.getSerializedSize() <= SAFE_MESSAGE_BYTES) {
            return;
        }
        for (Map.Entry<FieldDescriptor, Object> field : message.getAllFields().entrySet()) {
            ProblemCollector problems = parent.field(field.getKey().getName(), field.getKey().getName());
            Collection<?> values = field.getValue() instanceof List<?> list ? list : List.of(field.getValue());
            if (checkLength(values, problems)) {
                values.forEach(value -> checkValue(value, problems));
            }
        }
    }

    static boolean checkLength(Collection<?> values, ProblemCollector problems) {
        return problems.require(values.size() <= SpecLimits.ELEMENTS,
                "has " + values.size() + " elements: at most " + SpecLimits.ELEMENTS + " are allowed");
    }

    private static void checkValue(Object value, ProblemCollector problems) {
        if (value instanceof Message nested) {
            checkFields(nested, problems);
        } else if (value instanceof String text && isTooLong(text)) {
            problems.fail(SpecValidation.quote(text) + " is too long: at most " + SpecLimits.TEXT_BYTES
                    + " bytes are allowed");
        }
    }

    /** A UTF-16 code unit takes at most three bytes in UTF-8, so most strings need not be encoded. */
    private static boolean isTooLong(String text) {
        return text.length() > SpecLimits.TEXT_BYTES / 3
                && text.getBytes(StandardCharsets.UTF_8).length > SpecLimits.TEXT_BYTES;
    }
}
