package dev.mure.manager.operations.stack;

import static dev.mure.manager.operations.stack.StackScenario.job;
import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.manager.operations.service.ResolvedImage;
import dev.mure.manager.operations.service.RestartSlot;
import dev.mure.manager.operations.service.RollbackService;
import dev.mure.manager.operations.service.UpdateService;
import dev.mure.manager.replication.leader.Decision;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.events.TransactionWithEvents;
import dev.mure.v1.RollbackServiceRequest;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.Transaction;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Tests the events of users' requests for a service. */
class UpdateEventsTest {

    private final StackScenario shop = new StackScenario();

    /** Applies the request, and returns the attributes of its only event, except the name and the author. */
    private String eventOf(Decision<?> request) throws RejectedException {
        Transaction decided = Transaction.newBuilder().setClockMillis(shop.cluster.now())
                .addAllMutations(request.decide(shop.state(), shop.cluster.now()).mutations()).build();
        Transaction written = TransactionWithEvents.of(shop.state(), decided, "admin ann").transaction();
        shop.commit(decided.getMutationsList());
        shop.advance(20);
        assertThat(written.getEventsList()).hasSize(1);
        return written.getEvents(0).getAttributesList().stream()
                .filter(attribute -> !List.of("name", "by").contains(attribute.getKey()))
                .map(attribute -> attribute.getKey() + '=' + attribute.getValue()).collect(Collectors.joining(", "));
    }

    private String update(Consumer<ServiceSpec.Builder> change) throws RejectedException {
        return update(change, ResolvedImage.NONE);
    }

    private String update(Consumer<ServiceSpec.Builder> change, ResolvedImage image) throws RejectedException {
        ServiceSpec.Builder spec = shop.spec("web").toBuilder();
        change.accept(spec);
        return eventOf(
                new UpdateService(ServiceChanges.request(shop.storedService("web"), spec.build()).build(), image));
    }

    private String force() throws RejectedException {
        return update(spec -> spec.getTaskBuilder().setForceUpdate(spec.getTask().getForceUpdate() + 1));
    }

    @Test
    void namesTheChangedSettingsWithoutTheirValues() throws RejectedException {
        shop.service("web", "web:1").deploySuccessfully();

        assertThat(update(spec -> spec.getTaskBuilder().getContainerBuilder().addEnv("URL=postgres://hunter2")))
                .isEqualTo("changed=env URL, revision.new=2, revision.old=1");
        assertThat(update(spec -> {
            spec.getTaskBuilder().getContainerBuilder().setImage("web:2").clearEnv();
            spec.getTaskBuilder().getResourcesBuilder().getLimitsBuilder().setMemoryBytes(64 << 20);
        })).isEqualTo("changed=env URL,limit-memory, image.new=web:2, image.old=web:1, revision.new=3, revision.old=2");
        assertThat(update(spec -> spec.addLabelsBuilder().setKey("team").setValue("red")))
                .isEqualTo("changed=label team");
        assertThat(update(spec -> spec.getReplicatedBuilder().setReplicas(2)))
                .isEqualTo("replicas.new=2, replicas.old=1");
    }

    @Test
    void namesAMovedTag() throws RejectedException {
        shop.service("web", "web:1").pushImage("web", "sha256:a").deploySuccessfully();

        assertThat(update(_ -> {}, new ResolvedImage(Optional.of("sha256:b"), List.of())))
                .isEqualTo("changed=image digest, revision.new=2, revision.old=1");
    }

    @Test
    void boundsTheNames() throws RejectedException {
        shop.service("web", "web:1").deploySuccessfully();

        assertThat(update(spec -> IntStream.range(1000, 2000)
                .forEach(i -> spec.getTaskBuilder().getContainerBuilder().addEnv("V" + i + "=x"))))
                .startsWith("changed=env V1000,").contains("env V1029, changed.omitted=970,");
    }

    @Test
    void marksARestartButNotItsRollback() throws RejectedException {
        shop.service("web", "web:1").deploySuccessfully().advance(10);

        assertThat(force()).isEqualTo("restart=true, revision.new=2, revision.old=1");
        assertThat(eventOf(new RollbackService(RollbackServiceRequest.newBuilder().setService("shop_web").build())))
                .startsWith("revision=1, revision.new=1, revision.old=2, updatestate.").doesNotContain("restart");
        assertThat(force()).isEqualTo("restart=true, revision.new=3, revision.old=1");
    }

    @Test
    void marksTheRestartOfASlotThatRunsOrIsDown() throws RejectedException {
        shop.service("web", "web:1").deploySuccessfully().createStandalone("bad", "crash:1", spec -> spec).advance(60);

        assertThat(eventOf(new RestartSlot("shop_bad.1", shop::nextId))).isEqualTo("restart=true, slot=1");
        assertThat(eventOf(new RestartSlot("shop_web.1", shop::nextId))).isEqualTo("restart=true, slot=1");
    }

    @Test
    void marksTheRunOfAJob() throws RejectedException {
        shop.createStandalone("web", "report:1", job()).advance(2).completeJob("web");

        assertThat(force()).isEqualTo("revision.new=2, revision.old=1, run=started");
        assertThat(update(spec -> spec.getScheduleBuilder().setCron("@yearly"))).startsWith("changed=schedule")
                .doesNotContain("run");
        assertThat(force()).isEqualTo("revision.new=3, revision.old=2, run=started, run.number=1");
        assertThat(update(spec -> spec.getTaskBuilder().getContainerBuilder().addEnv("A=b")))
                .isEqualTo("changed=env A, revision.new=4, revision.old=3");
    }
}
