package dev.mure.manager.planning.storage.location;

import dev.mure.v1.ReleasedData;
import dev.mure.v1.Revision;
import dev.mure.v1.Service;
import java.util.List;
import java.util.stream.Stream;

/**
 * Records a user's consent that the next change of a global service or a job leaves data behind. Other services give it
 * by being scaled to 0.
 */
public final class ReleasedSources {

    private ReleasedSources() {}

    /** True if only a release lets the service leave its data. */
    public static boolean needsRelease(Service service) {
        return service.hasGlobal() || service.hasJob();
    }

    public static boolean isReleased(VolumeClient stored, String source) {
        return of(stored).contains(source);
    }

    /** Returns the service's current revision with the consent. */
    public static Revision release(VolumeClient stored, String source) {
        return stored.revision().toBuilder().setReleasedData(ReleasedData.newBuilder()
                .setSpecVersion(stored.service().getSpecVersion())
                .addAllSources(Stream.concat(of(stored).stream(), Stream.of(source)).distinct().toList())).build();
    }

    private static List<String> of(VolumeClient stored) {
        ReleasedData released = stored.revision().getReleasedData();
        return released.getSpecVersion() == stored.service().getSpecVersion() ? released.getSourcesList() : List.of();
    }
}
