package dev.mure.agent.routes;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.v1.IngressPort;
import dev.mure.v1.Mesh;
import dev.mure.v1.Route;
import dev.mure.v1.RouteTarget;
import dev.mure.v1.Routes;
import dev.mure.v1.TargetChanges;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;

class RouteAssemblerTest {

    private final AtomicReference<RouteTable> published = new AtomicReference<>(RouteTable.EMPTY);
    private final RouteAssembler assembler = new RouteAssembler(table -> {
        published.set(table);
        return CompletableFuture.allOf();
    });

    @Test
    void appliesIncrementalChanges() {
        assertThat(applyAndGetPorts(Routes.newBuilder().setComplete(true).addChanged(route("a", 80))))
                .containsExactly(80);
        assertThat(applyAndGetPorts(Routes.newBuilder().addChanged(route("b", 81)))).containsExactlyInAnyOrder(80, 81);
        assertThat(applyAndGetPorts(Routes.newBuilder().addChanged(route("a", 82)))).containsExactlyInAnyOrder(81, 82);
        assertThat(applyAndGetPorts(Routes.newBuilder().addRemovedServiceIds("b"))).containsExactly(82);
    }

    @Test
    void keepsTargetsUntilTheyAreRemoved() {
        assembler.accept(Routes.newBuilder().setComplete(true)
                .addChanged(route("a", 80).addAllTargets(List.of(target(1, "n1"), target(2, "n1"), target(3, "n1"))))
                .build());
        assembler.accept(Routes.newBuilder().addChanged(route("a", 81).setTargetChanges(TargetChanges.newBuilder()
                .addRemovedTaskIds("t1").addRemovedTaskIds("t2").addAdded(target(1, "moved")))).build());

        assertThat(published.get().services().values())
                .containsExactly(route("a", 81).addTargets(target(1, "moved")).addTargets(target(3, "n1")).build());
    }

    private static RouteTarget target(int slot, String address) {
        return RouteTarget.newBuilder().setTaskId("t" + slot).setSlot(slot).setTrafficAddress(address).build();
    }

    /** Otherwise services would briefly disappear at the start of each session. */
    @Test
    void publishesACompleteListOnlyAfterItsLastPart() {
        assertThat(applyAndGetPorts(Routes.newBuilder().setComplete(true).addChanged(route("a", 80))))
                .containsExactly(80);
        assertThat(assembler
                .accept(Routes.newBuilder().setComplete(true).setMore(true).addChanged(route("b", 81)).build()))
                .isEmpty();
        assertThat(applyAndGetPorts(Routes.newBuilder().addChanged(route("c", 82)))).containsExactlyInAnyOrder(81, 82);
    }

    @Test
    void discardsThePartialListOfABrokenSession() {
        assembler.accept(Routes.newBuilder().setComplete(true).setMore(true).addChanged(route("a", 80))
                .addRemovedNodeIds("n1").build());
        assertThat(assembler
                .accept(Routes.newBuilder().setComplete(true).addChanged(route("b", 81)).addRemovedNodeIds("n2")
                        .build()))
                .isPresent();
        assertThat(published.get().services()).containsOnlyKeys("b");
        assertThat(published.get().removedNodes()).containsExactly("n2");
    }

    @Test
    void keepsTheMeshUntilItChanges() {
        Mesh mesh = Mesh.newBuilder().setSubnet("10.127.240.0/20").build();
        assertThat(applyAndGetPorts(Routes.newBuilder().setComplete(true).setMesh(mesh))).isEmpty();
        assertThat(applyAndGetPorts(Routes.newBuilder().addChanged(route("a", 80)))).containsExactly(80);
        assertThat(published.get().mesh()).isEqualTo(mesh);
    }

    @Test
    void acknowledgesRoutesOnceAllListenersHaveAppliedThem() {
        CompletableFuture<Void> slow = new CompletableFuture<>();
        CompletableFuture<Void> applied = new RouteAssembler(_ -> CompletableFuture.allOf(), _ -> slow)
                .accept(Routes.getDefaultInstance()).orElseThrow();
        assertThat(applied).isNotDone();
        slow.complete(null);
        assertThat(applied).isDone();
    }

    private List<Integer> applyAndGetPorts(Routes.Builder routes) {
        assertThat(assembler.accept(routes.build())).isPresent();
        return published.get().services().values().stream().map(route -> route.getPorts(0).getPublishedPort()).toList();
    }

    private static Route.Builder route(String serviceId, int port) {
        return Route.newBuilder().setServiceId(serviceId).addPorts(IngressPort.newBuilder().setPublishedPort(port));
    }

    @Test
    void keepsWithdrawnTasksUntilTheyAreRemoved() {
        assembler.accept(Routes.newBuilder().setComplete(true)
                .addChanged(route("a", 80).addWithdrawn(target(1, "")).addWithdrawn(target(2, ""))).build());
        assembler.accept(Routes.newBuilder().addChanged(route("a", 80)
                .setTargetChanges(TargetChanges.getDefaultInstance())
                .setWithdrawnChanges(TargetChanges.newBuilder().addRemovedTaskIds("t1").addAdded(target(3, ""))))
                .build());

        assertThat(published.get().services().values())
                .containsExactly(route("a", 80).addWithdrawn(target(2, "")).addWithdrawn(target(3, "")).build());
    }

    @Test
    void keepsStartingTasksUntilTheyAreRemoved() {
        assembler.accept(Routes.newBuilder().setComplete(true)
                .addChanged(route("a", 80).addStarting(target(1, "")).addStarting(target(2, ""))).build());
        assembler.accept(Routes.newBuilder().addChanged(route("a", 80)
                .setTargetChanges(TargetChanges.newBuilder().addAdded(target(1, "n1")))
                .setStartingChanges(TargetChanges.newBuilder().addRemovedTaskIds("t1"))).build());

        assertThat(published.get().services().values())
                .containsExactly(route("a", 80).addTargets(target(1, "n1")).addStarting(target(2, "")).build());
    }
}
