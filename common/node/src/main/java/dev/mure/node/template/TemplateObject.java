package dev.mure.node.template;

import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * An object with a fixed set of fields, as shown by {@code inspect}. Like a Go struct, it can have fields that are
 * omitted from JSON when empty but remain accessible to templates.
 */
public final class TemplateObject {
    private final Map<String, @Nullable Object> fields = new LinkedHashMap<>();
    private final List<String> omitted = new ArrayList<>();
    private boolean absent;

    /** Sets a field. */
    public TemplateObject put(String name, @Nullable Object value) {
        fields.put(name, value);
        return this;
    }

    /** Sets an empty field that is omitted from JSON but visible to templates. */
    public TemplateObject putOmitted(String name, @Nullable Object emptyValue) {
        omitted.add(name);
        return put(name, emptyValue);
    }

    /**
     * Sets a field to an absent object, like a nil pointer in Go.
     *
     * @param shape any object with the fields that the absent object would have
     */
    public TemplateObject putOmittedObject(String name, TemplateObject shape) {
        shape.absent = true;
        return putOmitted(name, shape);
    }

    /** Returns the value of a field that holds an object. */
    public TemplateObject object(String name) {
        if (get(name) instanceof TemplateObject object) {
            return object;
        }
        throw new IllegalArgumentException("name: " + name + " (expected: that of an object)");
    }

    boolean isAbsent() {
        return absent;
    }

    /** Rejects a field name that this object does not declare. */
    void requireField(String name) {
        if (!fields.containsKey(name)) {
            StringBuilder names = new StringBuilder();
            for (String known : fields.keySet()) {
                names.append(names.isEmpty() ? "." : ", .").append(known);
            }
            throw new IllegalArgumentException("no field ." + name + " (there are: " + names + ")");
        }
    }

    /** Rejects a path of nested fields that does not exist, as far as the object's shape determines that. */
    void requireField(List<String> names) {
        Object owner = this;
        for (String name : names) {
            if (!(owner instanceof TemplateObject document)) {
                return;
            }
            owner = document.get(name);
        }
    }

    /** Returns the value of a field. The fields of an absent object are null, except that booleans keep their value. */
    @Nullable Object get(String name) {
        requireField(name);
        Object value = fields.get(name);
        return absent && !(value instanceof Boolean) ? null : value;
    }

    /** Returns the fields that appear in JSON. */
    public Map<String, @Nullable Object> jsonFields() {
        if (omitted.isEmpty()) {
            return Collections.unmodifiableMap(fields);
        }
        Map<String, @Nullable Object> jsonFields = new LinkedHashMap<>(fields);
        jsonFields.keySet().removeAll(omitted);
        return jsonFields;
    }
}
