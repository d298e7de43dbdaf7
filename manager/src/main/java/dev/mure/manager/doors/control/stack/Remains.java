package dev.mure.manager.doors.control.stack;

import dev.mure.manager.doors.control.object.RemoveFile;
import dev.mure.manager.doors.control.object.RemoveNetwork;
import dev.mure.manager.replication.leader.Refusal;
import dev.mure.manager.state.spec.StackLabel;
import dev.mure.v1.FileKind;
import dev.mure.v1.NamedObject;
import dev.mure.v1.NamedObject.KindCase;
import dev.mure.v1.RemoveFileRequest;
import java.util.List;
import java.util.stream.Stream;

/** What is left of a stack when its services are removed. */
final class Remains {

    private final Series series;
    private final String stack;

    Remains(Series series, String stack) {
        this.series = series;
        this.stack = stack;
    }

    /** Secrets, configs and networks with its label, by kind and name; never older versions. */
    List<NamedObject> found() {
        return Stream.of(KindCase.SECRET, KindCase.CONFIG, KindCase.NETWORK)
                .flatMap(kind -> series.state().objects(kind).stream())
                .filter(object -> !object.getSuperseded() && StackLabel.names(object.getLabelsList(), stack))
                .toList();
    }

    /** Removes what nobody uses; at last the stack itself. */
    void clear(String stackId) {
        List<NamedObject> found = found();
        if (found.stream().noneMatch(object -> RemoveNetwork.waitsForStops(series.state(), object.getId()))) {
            found.forEach(object -> remove(series, object));
            series.removeObject(stackId);
        }
    }

    /** What somebody else uses stays. */
    static void remove(Series series, NamedObject object) {
        try {
            switch (object.getKindCase()) {
                case SECRET -> series.add(new RemoveFile(file(object, FileKind.FILE_KIND_SECRET)));
                case CONFIG -> series.add(new RemoveFile(file(object, FileKind.FILE_KIND_CONFIG)));
                case NETWORK -> series.add(new RemoveNetwork(object.getId()));
                default -> throw new IllegalArgumentException(object.getKindCase().name());
            }
        } catch (Refusal inUse) {
            // It has other users by now, who need it.
        }
    }

    private static RemoveFileRequest file(NamedObject object, FileKind kind) {
        return RemoveFileRequest.newBuilder().setKind(kind).setFile(object.getId()).build();
    }
}
