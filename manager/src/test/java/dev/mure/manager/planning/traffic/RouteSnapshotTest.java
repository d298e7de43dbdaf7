package dev.mure.manager.planning.traffic;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.v1.Mesh;
import dev.mure.v1.Route;
import dev.mure.v1.RouteTarget;
import dev.mure.v1.Routes;
import dev.mure.v1.TargetChanges;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class RouteSnapshotTest {

    private static RouteTarget target(int slot, String address) {
        return RouteTarget.newBuilder().setTaskId("t" + slot).setSlot(slot).setTrafficAddress(address).build();
    }

    private static Route.Builder route(String service, int fromSlot, int toSlot) {
        return Route.newBuilder().setServiceId(service).addAllTargets(
                IntStream.rangeClosed(fromSlot, toSlot).mapToObj(slot -> target(slot, "n1:7375")).toList());
    }

    private static RouteSnapshot snapshot(Route.Builder... routes) {
        return new RouteSnapshot(Stream.of(routes).collect(Collectors.toMap(Route.Builder::getServiceId,
                Route.Builder::build)), List.of(), Mesh.getDefaultInstance(), Set.of());
    }

    @Test
    void theDeltaSizeIsIndependentOfTheServiceSize() {
        RouteSnapshot before = snapshot(route("web", 1, 10_000), route("db", 1, 1));
        RouteSnapshot after = snapshot(route("web", 2, 10_001), route("db", 1, 1));

        assertThat(after.diffFrom(before, 7)).containsExactly(Routes.newBuilder().setIndex(7)
                .addChanged(Route.newBuilder().setServiceId("web").setTargetChanges(
                        TargetChanges.newBuilder().addRemovedTaskIds("t1").addAdded(target(10_001, "n1:7375"))))
                .build());
    }

    @Test
    void aTargetWithAChangedAddressIsRemovedAndAdded() {
        RouteSnapshot after = snapshot(route("web", 1, 1).addTargets(target(2, "moved:7375")));

        assertThat(after.diffFrom(snapshot(route("web", 1, 2)), 7).getFirst().getChanged(0).getTargetChanges())
                .isEqualTo(
                        TargetChanges.newBuilder().addRemovedTaskIds("t2").addAdded(target(2, "moved:7375")).build());
    }

    @Test
    void aNewServiceIsSentInFull() {
        assertThat(snapshot(route("web", 1, 2)).diffFrom(snapshot(route("db", 1, 1)), 7)).containsExactly(
                Routes.newBuilder().setIndex(7).addChanged(route("web", 1, 2)).addRemovedServiceIds("db").build());
    }

    @Test
    void splitsALargeSnapshotIntoSeveralMessages() {
        List<Routes> parts = snapshot(route("a", 1, 40_000), route("b", 1, 40_000), route("c", 1, 40_000)).fullSync(7);

        assertThat(parts).map(Routes::getComplete).containsExactly(true, false);
        assertThat(parts).map(Routes::getMore).containsExactly(true, false);
        assertThat(parts).flatMap(Routes::getChangedList).map(Route::getServiceId).containsExactly("a", "b", "c");
    }

    @Test
    void withdrawnTasksAreSentAsDeltas() {
        RouteSnapshot before = snapshot(route("web", 1, 1).addWithdrawn(target(2, "")).addWithdrawn(target(3, "")));
        RouteSnapshot after = snapshot(route("web", 1, 1).addWithdrawn(target(3, "")).addWithdrawn(target(4, "")));

        Route sent = after.diffFrom(before, 7).getFirst().getChanged(0);

        assertThat(sent.getWithdrawnList()).isEmpty();
        assertThat(sent.getWithdrawnChanges()).isEqualTo(TargetChanges.newBuilder()
                .addRemovedTaskIds(target(2, "").getTaskId()).addAdded(target(4, "")).build());
    }

    @Test
    void startingTasksAreSentAsDeltasToo() {
        RouteSnapshot before = snapshot(route("web", 1, 1).addStarting(target(2, "")).addStarting(target(3, "")));
        RouteSnapshot after = snapshot(route("web", 1, 1).addStarting(target(3, "")).addStarting(target(4, "")));

        Route sent = after.diffFrom(before, 7).getFirst().getChanged(0);

        assertThat(sent.getStartingList()).isEmpty();
        assertThat(sent.getStartingChanges()).isEqualTo(TargetChanges.newBuilder()
                .addRemovedTaskIds(target(2, "").getTaskId()).addAdded(target(4, "")).build());
    }
}
