package dev.mure.docker;

import dev.mure.node.template.TemplateObject;
import dev.mure.v1.Event;
import java.util.List;
import java.util.stream.Stream;

/** Builds an event in Docker's JSON format. Some fields have different names in templates. */
public final class EventDocument {

    /** The scope of all events that managers emit. */
    public static final String SCOPE = "swarm";

    /** Filters that select the events of one object type by a prefix of the object's id or name. */
    public static final List<String> OBJECT_FILTERS = List.of("service", "node", "secret", "config", "network");
    /** All filters that apply to manager events. */
    public static final List<String> FILTERS =
            Stream.concat(Stream.of("type", "event", "scope", "label"), OBJECT_FILTERS.stream()).toList();
    /** Additional filters, for objects that exist only in a node's engine. */
    public static final List<String> ENGINE_FILTERS = List.of("container", "image", "volume", "plugin", "daemon");

    private static final long NANOS_PER_SECOND = 1_000_000_000L;

    private EventDocument() {}

    public static TemplateObject of(Event event) {
        long seconds = event.getAt().getSeconds();
        long nanos = seconds * NANOS_PER_SECOND + event.getAt().getNanos();
        return new TemplateObject()
                .put("Type", event.getType())
                .put("Action", event.getAction())
                .put("Actor", new TemplateObject().put("ID", event.getId()).put("Attributes",
                        LabelJson.toMap(event.getAttributesList())))
                .put("scope", SCOPE)
                .put("time", seconds)
                .put("timeNano", nanos)
                .putOmitted("Scope", SCOPE)
                .putOmitted("Time", seconds)
                .putOmitted("TimeNano", nanos);
    }
}
