package dev.mure.manager.state.store;

import dev.mure.v1.Revision;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.pcollections.TreePMap;

/** The retained revisions of each service, by number. Immutable: every change returns a new table. */
record RevisionTable(TreePMap<String, TreePMap<Long, Revision>> byService) {

    static final RevisionTable EMPTY = new RevisionTable(TreePMap.empty());

    Optional<Revision> find(String serviceId, long number) {
        return Optional.ofNullable(of(serviceId).get(number));
    }

    TreePMap<Long, Revision> of(String serviceId) {
        return Objects.requireNonNullElseGet(byService.get(serviceId), TreePMap::<Long, Revision>empty);
    }

    Stream<Revision> all() {
        return byService.values().stream().flatMap(revisions -> revisions.values().stream());
    }

    long count() {
        return byService.values().stream().mapToLong(TreePMap::size).sum();
    }

    /** Returns the resources that a task of the revision requires; none if the revision is unknown. */
    ResourceDemand demand(String serviceId, long number) {
        return find(serviceId, number).map(Revision::getTask)
                .map(task -> ResourceDemand.of(serviceId, task)).orElse(ResourceDemand.NONE);
    }

    /** Returns a table with the revision added or replaced. */
    RevisionTable plus(Revision revision) {
        String serviceId = revision.getServiceId();
        return new RevisionTable(byService.plus(serviceId, of(serviceId).plus(revision.getNumber(), revision)));
    }

    RevisionTable minus(String serviceId, long number) {
        TreePMap<Long, Revision> remaining = of(serviceId).minus(number);
        return new RevisionTable(
                remaining.isEmpty() ? byService.minus(serviceId) : byService.plus(serviceId, remaining));
    }
}
