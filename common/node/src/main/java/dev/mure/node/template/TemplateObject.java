package dev.mure.node.template;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * An object whose fields are known, as {@code inspect} shows it. Like Go's structs it has fields that JSON leaves out when there is nothing
 * in them, and templates know them all the same.
 */
public final class TemplateObject {
    private final Map<String, @Nullable Object> fields = new LinkedHashMap<>();
    private final List<String> leftOut = new ArrayList<>();
    private boolean absent;

    /** Sets a field. */
    public TemplateObject put(String name, @Nullable Object value) {
        fields.put(name, value);
        return this;
    }

    /** Sets a field that is only for templates, because there is nothing in it. */
    public TemplateObject leaveOut(String name, @Nullable Object nothing) {
        leftOut.add(name);
        return put(name, nothing);
    }

    /**
     * Sets a field to an object that is not there.
     *
     * @param shape any object with the fields that it would have
     */
    public TemplateObject leaveOutObject(String name, TemplateObject shape) {
        shape.absent = true;
        return leaveOut(name, shape);
    }

    /** A field that is set to an object. */
    public TemplateObject object(String name) {
        if (get(name) instanceof TemplateObject object) {
            return object;
        }
        throw new IllegalArgumentException("name: " + name + " (expected: that of an object)");
    }

    boolean isAbsent() {
        return absent;
    }

    /** Refuses a field that no such object has. */
    void require(String name) {
        if (!fields.containsKey(name)) {
            StringBuilder names = new StringBuilder();
            for (String known : fields.keySet()) {
                names.append(names.isEmpty() ? "." : ", .").append(known);
            }
            throw new IllegalArgumentException("no field ." + name + " (there are: " + names + ")");
        }
    }

    /** Refuses a field of a field that no such object has, as far as that can be said of any. */
    void require(List<String> names) {
        Object owner = this;
        for (String name : names) {
            if (!(owner instanceof TemplateObject document)) {
                return;
            }
            owner = document.get(name);
        }
    }

    /** What is in a field. An object that is not there has nothing in its fields, but what is asked of it is not so. */
    @Nullable Object get(String name) {
        require(name);
        Object value = fields.get(name);
        return absent && !(value instanceof Boolean) ? null : value;
    }

    /** The fields that JSON has. */
    public Map<String, @Nullable Object> shown() {
        Map<String, @Nullable Object> shown = new LinkedHashMap<>(fields);
        shown.keySet().removeAll(leftOut);
        return shown;
    }
}
