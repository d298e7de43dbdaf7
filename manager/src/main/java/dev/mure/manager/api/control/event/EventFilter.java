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
                    || EventDocument.FILTERS_OF_ENGINES.contains(filter.getKey()),
                    "filters: " + SpecValidation.quoted(filter.getKey()) + " is none: there are "
                            + String.join(", ", EventDocument.FILTERS));
        }
        return new EventFilter(filters.stream().collect(
                Collectors.groupingBy(Label::getKey, Collectors.mapping(Label::getValue, Collectors.toList()))));
    }

    boolean fits(Event event) {
        return EventDocument.FILTERS_OF_ENGINES.stream().noneMatch(values::containsKey)
                && fits("type", event.getType()::equals)
                && fits("event", event.getAction()::equals)
                && fits("scope", EventDocument.SCOPE::equals)
                && EventDocument.SUBJECTS.stream().allMatch(subject -> fits(subject,
                        begin -> event.getType().equals(subject) && isNamed(event, begin)))
                && values.getOrDefault("label", List.of()).stream().allMatch(label -> hasLabel(event, label));
    }

    private boolean fits(String key, Predicate<String> value) {
        List<String> wanted = values.getOrDefault(key, List.of());
        return wanted.isEmpty() || wanted.stream().anyMatch(value);
    }

    private static boolean isNamed(Event event, String begin) {
        return event.getId().startsWith(begin) || event.getAttributesList().stream()
                .anyMatch(attribute -> attribute.getKey().equals("name") && attribute.getValue().startsWith(begin));
    }

    /** Docker's label filter matches event attributes. */
    private static boolean hasLabel(Event event, String label) {
        return event.getAttributesList().stream().anyMatch(attribute -> label.equals(attribute.getKey())
                || label.equals(attribute.getKey() + '=' + attribute.getValue()));
    }
}
