package dev.mure.manager.api.control.event;

import dev.mure.docker.EventDocument;
import dev.mure.manager.api.common.RequestChecks;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.spec.SpecValidation;
import dev.mure.v1.Event;
import dev.mure.v1.Label;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/** A client's event filter. As in Docker, at least one value of each key has to match, but all labels have to match. */
record EventFilter(Map<String, List<String>> values) {

    static EventFilter of(List<Label> filters) throws RejectedException {
        for (Label filter : filters) {
            RequestChecks.require(EventDocument.FILTERS.contains(filter.getKey())
                    || EventDocument.ENGINE_FILTERS.contains(filter.getKey()),
                    "filters: " + SpecValidation.quote(filter.getKey()) + " is none: there are "
                            + String.join(", ", EventDocument.FILTERS));
        }
        return new EventFilter(filters.stream().collect(
                Collectors.groupingBy(Label::getKey, Collectors.mapping(Label::getValue, Collectors.toList()))));
    }

    boolean matches(Event event) {
        return EventDocument.ENGINE_FILTERS.stream().noneMatch(values::containsKey)
                && matches("type", event.getType()::equals)
                && matches("event", event.getAction()::equals)
                && matches("scope", EventDocument.SCOPE::equals)
                && EventDocument.OBJECT_FILTERS.stream().allMatch(subject -> matches(subject,
                        prefix -> event.getType().equals(subject) && hasIdOrNamePrefix(event, prefix)))
                && values.getOrDefault("label", List.of()).stream().allMatch(label -> hasLabel(event, label));
    }

    private boolean matches(String key, Predicate<String> predicate) {
        List<String> accepted = values.getOrDefault(key, List.of());
        return accepted.isEmpty() || accepted.stream().anyMatch(predicate);
    }

    private static boolean hasIdOrNamePrefix(Event event, String prefix) {
        return event.getId().startsWith(prefix) || event.getAttributesList().stream()
                .anyMatch(attribute -> attribute.getKey().equals("name") && attribute.getValue().startsWith(prefix));
    }

    /** Docker's label filter matches event attributes. */
    private static boolean hasLabel(Event event, String label) {
        return event.getAttributesList().stream().anyMatch(attribute -> label.equals(attribute.getKey())
                || label.equals(attribute.getKey() + '=' + attribute.getValue()));
    }
}
