package dev.mure.manager.state.store;

import dev.mure.manager.state.store.TaskTable.MultimapIndex;
import dev.mure.v1.Mount;
import dev.mure.v1.Revision;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.pcollections.TreePMap;

/**
 * The retained revisions of each service, by number. Immutable: every change returns a new table.
 *
 * @param servicesBySource the ids of the services that mount a volume or path in any of their revisions
 */
record RevisionTable(TreePMap<String, TreePMap<Long, Revision>> byService, MultimapIndex<String> servicesBySource) {

    static final RevisionTable EMPTY = new RevisionTable(TreePMap.empty(), MultimapIndex.empty());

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
        return with(serviceId, revision.getNumber(), of(serviceId).plus(revision.getNumber(), revision));
    }

    RevisionTable minus(String serviceId, long number) {
        return with(serviceId, number, of(serviceId).minus(number));
    }

    /** Replaces a service's revisions, of which only the one with the given number differs. */
    private RevisionTable with(String serviceId, long number, TreePMap<Long, Revision> revisions) {
        MultimapIndex<String> index = servicesBySource;
        for (String source : sources(of(serviceId).get(number))) {
            if (revisions.values().stream().noneMatch(other -> sources(other).contains(source))) {
                index = index.minus(source, serviceId);
            }
        }
        for (String source : sources(revisions.get(number))) {
            index = index.plus(source, serviceId);
        }
        return new RevisionTable(
                revisions.isEmpty() ? byService.minus(serviceId) : byService.plus(serviceId, revisions), index);
    }

    private static List<String> sources(@Nullable Revision revision) {
        return revision == null
                ? List.of()
                : revision.getTask().getContainer().getMountsList().stream().map(Mount::getSource)
                        .filter(source -> !source.isEmpty()).toList();
    }
}
