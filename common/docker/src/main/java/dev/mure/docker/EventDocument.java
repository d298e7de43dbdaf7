package dev.mure.docker;

import dev.mure.node.template.TemplateObject;
import dev.mure.v1.Event;
import java.util.List;
import java.util.stream.Stream;

/** An event as Docker's clients read it, and as templates know it: there the fields have other names. */
public final class EventDocument {

    /** All events of managers have it. */
    public static final String SCOPE = "swarm";

    /** Filters that name what events of their type are about, by the beginning of its id or name. */
    public static final List<String> SUBJECTS = List.of("service", "node", "secret", "config", "network");
    /** All that events of managers are filtered by. */
    public static final List<String> FILTERS =
            Stream.concat(Stream.of("type", "event", "scope", "label"), SUBJECTS.stream()).toList();
    /** Further ones, about what only the engine of a node has. */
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
