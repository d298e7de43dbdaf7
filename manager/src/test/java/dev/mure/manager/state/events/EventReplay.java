package dev.mure.manager.state.events;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Event;
import dev.mure.v1.Transaction;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Reconstructs the set of services and nodes from the events alone, to compare it with the state. */
public final class EventReplay {

    private final Set<String> existing = new TreeSet<>();
    private final Set<String> created = new TreeSet<>();

    public void onApplied(ClusterState before, ClusterState after, Transaction transaction) {
        for (Event event : transaction.getEventsList()) {
            // Secrets and configs cannot be tracked by id, because an update changes it.
            if (!event.getType().equals("service") && !event.getType().equals("node")) {
                continue;
            }
            String subject = event.getType() + ' ' + event.getId();
            switch (event.getAction()) {
                case "create" -> {
                    assertThat(existing.add(subject)).as("%s is new", subject).isTrue();
                    created.add(subject);
                }
                case "remove" -> assertThat(existing.remove(subject)).as("%s existed", subject).isTrue();
                // The tasks of a removed service still run their hooks.
                case "hook-failed" -> assertThat(created).as("the service has existed").contains(subject);
                default -> assertThat(existing).as("the updated object exists").contains(subject);
            }
        }
    }

    public void check(ClusterState state) {
        assertThat(existing).as("objects according to the events").isEqualTo(Stream.concat(
                state.services().stream().filter(service -> !service.getRemoved())
                        .map(service -> "service " + service.getId()),
                state.nodes().stream().map(node -> "node " + node.getId())).collect(Collectors.toSet()));
    }
}
