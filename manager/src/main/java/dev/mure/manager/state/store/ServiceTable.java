package dev.mure.manager.state.store;

import dev.mure.v1.Service;
import java.util.Locale;
import java.util.Optional;
import org.pcollections.TreePMap;

/**
 * All services, including those being removed, with an index by name. Immutable: every change returns a new table.
 *
 * @param idsByName keyed by lower-case name; excludes services that are being removed
 */
record ServiceTable(TreePMap<String, Service> byId, TreePMap<String, String> idsByName) {

    static final ServiceTable EMPTY = new ServiceTable(TreePMap.empty(), TreePMap.empty());

    Optional<Service> find(String id) {
        return Optional.ofNullable(byId.get(id));
    }

    /** Ignores case; never returns a removed service. */
    Optional<Service> findByName(String name) {
        return Optional.ofNullable(idsByName.get(nameKey(name))).flatMap(this::find);
    }

    /** Returns a table with the service added or replaced. */
    ServiceTable plus(Service service) {
        TreePMap<String, String> names = namesWithout(service.getId());
        return new ServiceTable(byId.plus(service.getId(), service),
                service.getRemoved() ? names : names.plus(nameKey(service.getName()), service.getId()));
    }

    ServiceTable minus(String id) {
        return new ServiceTable(byId.minus(id), namesWithout(id));
    }

    /**
     * Removes only the service's own entry, because a newer service may already have taken the name of a removed one.
     */
    private TreePMap<String, String> namesWithout(String id) {
        return find(id)
                .map(existing -> nameKey(existing.getName()))
                .filter(name -> id.equals(idsByName.get(name)))
                .map(idsByName::minus)
                .orElse(idsByName);
    }

    private static String nameKey(String name) {
        return name.toLowerCase(Locale.ROOT);
    }
}
