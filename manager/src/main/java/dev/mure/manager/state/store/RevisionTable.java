package dev.mure.manager.state.store;

import dev.mure.v1.Revision;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.pcollections.TreePMap;

/** The kept revisions of each service, by number. A value: a change gives the next table. */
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

    /** What a task of that revision asks of its node; nothing if the revision is not known. */
    ResourceDemand demand(String serviceId, long number) {
        return find(serviceId, number).map(Revision::getTask)
                .map(task -> ResourceDemand.of(serviceId, task)).orElse(ResourceDemand.NONE);
    }

    /** With a new one, or the next version of one that is there. */
    RevisionTable plus(Revision revision) {
        String serviceId = revision.getServiceId();
        return new RevisionTable(byService.plus(serviceId, of(serviceId).plus(revision.getNumber(), revision)));
    }

    RevisionTable minus(String serviceId, long number) {
        TreePMap<Long, Revision> rest = of(serviceId).minus(number);
        return new RevisionTable(rest.isEmpty() ? byService.minus(serviceId) : byService.plus(serviceId, rest));
    }
}
