package dev.mure.manager.state.store;

import dev.mure.v1.NamedObject;
import dev.mure.v1.NamedObject.KindCase;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;
import org.pcollections.TreePMap;

/**
 * The named objects of all kinds. Immutable: every change returns a new table.
 *
 * @param idsByName indexes only objects that are not superseded
 */
record ObjectTable(TreePMap<String, NamedObject> byId, TreePMap<NameKey, String> idsByName) {

    static final ObjectTable EMPTY = new ObjectTable(TreePMap.empty(), TreePMap.empty());

    /** Names are case-insensitive, except for volumes and images, as in container engines. */
    record NameKey(KindCase kind, String name) implements Comparable<NameKey> {

        static NameKey of(KindCase kind, String name) {
            boolean caseSensitive =
                    kind == KindCase.VOLUME || kind == KindCase.VOLUME_BACKUPS || kind == KindCase.IMAGE;
            return new NameKey(kind, caseSensitive ? name : name.toLowerCase(Locale.ROOT));
        }

        @Override
        public int compareTo(NameKey other) {
            int byKind = Integer.compare(kind.getNumber(), other.kind.getNumber());
            return byKind == 0 ? name.compareTo(other.name) : byKind;
        }
    }

    Optional<NamedObject> find(String id) {
        return Optional.ofNullable(byId.get(id));
    }

    /** Never returns a superseded object. */
    Optional<NamedObject> findByName(KindCase kind, String name) {
        return Optional.ofNullable(idsByName.get(NameKey.of(kind, name))).flatMap(this::find);
    }

    boolean hasNamed(KindCase kind) {
        NameKey first = idsByName.ceilingKey(new NameKey(kind, ""));
        return first != null && first.kind() == kind;
    }

    Stream<NamedObject> ofKind(KindCase kind) {
        return byId.values().stream().filter(object -> object.getKindCase() == kind);
    }

    /** Returns a table with the object added or replaced. */
    ObjectTable plus(NamedObject object) {
        TreePMap<NameKey, String> names = namesWithout(object.getId());
        return new ObjectTable(byId.plus(object.getId(), object), object.getSuperseded()
                ? names
                : names.plus(NameKey.of(object.getKindCase(), object.getName()), object.getId()));
    }

    ObjectTable minus(String id) {
        return new ObjectTable(byId.minus(id), namesWithout(id));
    }

    private TreePMap<NameKey, String> namesWithout(String id) {
        return find(id)
                .map(existing -> NameKey.of(existing.getKindCase(), existing.getName()))
                .filter(name -> id.equals(idsByName.get(name)))
                .map(idsByName::minus)
                .orElse(idsByName);
    }
}
