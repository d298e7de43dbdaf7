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
    public static final List<String> SUBJECTS = List.of("service", "node", "secret", "config", "network");
    /** All filters that apply to manager events. */
    public static final List<String> FILTERS =
            Stream.concat(Stream.of("type", "event", "scope", "label"), SUBJECTS.stream()).toList();
    /** Additional filters, for objects that exist only in a node's engine. */
    public static final List<String> FILTERS_OF_ENGINES = List.of("container", "image", "volume", "plugin", "daemon");

    private static final long NANOS = 1_000_000_000L;

    private EventDocument() {}

    public static TemplateObject of(Event event) {
        long seconds = event.getAt().getSeconds();
        long nanos = seconds * NANOS + event.getAt().getNanos();
        return new TemplateObject()
                .put("Type", event.getType())
                .put("Action", event.getAction())
                .put("Actor", new TemplateObject().put("ID", event.getId()).put("Attributes",
                        LabelJson.map(event.getAttributesList())))
                .put("scope", SCOPE)
                .put("time", seconds)
                .put("timeNano", nanos)
                .leaveOut("Scope", SCOPE)
                .leaveOut("Time", seconds)
                .leaveOut("TimeNano", nanos);
    }
}
