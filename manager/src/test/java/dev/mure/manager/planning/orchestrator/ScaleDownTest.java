package dev.mure.manager.planning.orchestrator;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.util.Durations;
import dev.mure.manager.operations.service.ServiceViews;
import dev.mure.manager.planning.Scenario;
import dev.mure.manager.planning.task.EffectiveTaskState;
import dev.mure.manager.planning.task.Slot;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.spec.SlotsText;
import dev.mure.v1.ContainerSpec;
import dev.mure.v1.Mount;
import dev.mure.v1.Node;
import dev.mure.v1.ReplicatedMode;
import dev.mure.v1.RestartPolicy;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import dev.mure.v1.UpdateGoal;
import dev.mure.v1.UpdateOutcome;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests which slots a scale-down removes, and at what pace. */
class ScaleDownTest {

    private static final String SLOT = "{{.Task.Slot}}";

    /** Creates three replicas on n1, and grows to five on two more nodes. Their tasks stop only when told to. */
    private static Scenario grown(Scenario web, String identity, int maxUnavailable) {
        web.create("busy:1", 0).update(spec -> {
            ContainerSpec.Builder container = spec.getContainerBuilder();
            switch (identity) {
                case "volume" -> container.addMountsBuilder().setType(Mount.Type.VOLUME).setSource("data" + SLOT)
                        .setTarget("/data");
                case "directory" -> container.addMountsBuilder().setType(Mount.Type.BIND).setSource("/srv/" + SLOT)
                        .setTarget("/etc/member").setReadOnly(true);
                case "hostname" -> container.setHostname("db" + SLOT);
                case "variable" -> container.addEnv("ID={{ .Task.Slot }}");
                default -> container.addEnv("NODE={{.Node.Hostname}}").addEnv("NOTE=.Task.Slot");
            }
            return spec;
        });
        if (maxUnavailable > 0) {
            web.maxUnavailable(maxUnavailable);
        }
        web.scale(3).settle();
        for (String node : List.of("n2", "n3")) {
            web.availability(node, Node.Availability.ACTIVE).nodeUp(node);
        }
        return web.scale(5).settleFor(6_000);
    }

    private static Scenario members(int maxUnavailable) {
        return grown(Scenario.nodes(1), "hostname", maxUnavailable);
    }

    private static List<Task> stopping(Scenario web) {
        return web.state().tasksOfService("web").stream()
                .filter(task -> EffectiveTaskState.isRunning(web.state(), task) && !TaskStates.isDesired(task))
                .toList();
    }

    private static String stoppingSlots(Scenario web) {
        return stopping(web).stream().map(task -> "" + task.getSlot()).collect(Collectors.joining("+"));
    }

    /** Lets tasks stop until none is asked to, and returns their slots, wave by wave. */
    private static String finishStops(Scenario web) {
        List<String> waves = new ArrayList<>();
        while (!stopping(web.settle()).isEmpty()) {
            waves.add(stoppingSlots(web));
            List<Task> wave = stopping(web);
            web.atOnce(() -> wave.forEach(task -> web.observe(task, TaskState.TASK_STATE_SHUTDOWN)));
        }
        return String.join(" ", waves);
    }

    private static List<Integer> slots(Scenario web) {
        return Slot.existingOf(web.state(), "web").stream().map(Slot::number).toList();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            volume    | 1 | 3 | 5 4       | slots 5, 4 (scale-down, 1 at a time)
            directory | 1 | 3 | 5 4       | slots 5, 4 (scale-down, 1 at a time)
            hostname  | 1 | 3 | 5 4       | slots 5, 4 (scale-down, 1 at a time)
            variable  | 1 | 3 | 5 4       | slots 5, 4 (scale-down, 1 at a time)
            volume    | 2 | 2 | 4+5 3     | slots 5, 4, 3 (scale-down, 2 at a time)
            volume    | 1 | 4 | 5         | slot 5 (scale-down)
            volume    | 0 | 3 | 4+5       | slots 5, 4 (scale-down)
            volume    | 1 | 0 | 1+2+3+4+5 | slots 5, 4, 3, 2, 1 (scale-down)
            hostname  | 0 | 3 | 2+3       | slots 3, 2 (scale-down)
            variable  | 0 | 3 | 2+3       | slots 3, 2 (scale-down)
            none      | 1 | 3 | 2+3       | slots 3, 2 (scale-down)
            """)
    void removesTheSlotsThatThePlanNames(String identity, int maxUnavailable, int replicas, String waves, String plan) {
        Scenario web = grown(Scenario.nodes(1), identity, maxUnavailable);
        Service.Builder scaled = web.service().toBuilder();
        scaled.getReplicatedBuilder().setReplicas(replicas);
        assertThat(new SurplusSlots(web.state(), scaled.build()).plan().map(SlotsText::format)).contains(plan);

        assertThat(finishStops(web.scale(replicas))).isEqualTo(waves);
        assertThat(slots(web)).hasSize(replicas);
        assertThat(new SurplusSlots(web.state(), web.service()).plan()).isEmpty();
    }

    @Test
    void aMemberThatADrainIsStoppingTakesItsTurn() {
        Scenario web = members(1).availability("n3", Node.Availability.DRAIN).settle();
        assertThat(stoppingSlots(web)).isEqualTo("5");

        assertThat(finishStops(web.scale(3))).isEqualTo("5 4");
    }

    @Test
    void aMemberThatIsAddedAndRemovedAgainWhileItStopsTakesItsTurn() {
        Scenario web = members(1).scale(4).settle().scale(5).settle();

        assertThat(finishStops(web.scale(3))).isEqualTo("5 4");
    }

    /** Slots 1 to 3 share a node, and 4 and 5 have one each, so the spread alone would remove 3 and 2. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            # Kept unhealthy | crashed | primaries, oldest first | replicas | the slots that stay
            4                | 0       | 0                       | 4        | 1 2 3 5
            0                | 4       | 0                       | 4        | 1 2 3 5
            5                | 4       | 0                       | 4        | 1 2 3 4
            4                | 5       | 0                       | 3        | 1 2 3
            0                | 0       | 3                       | 3        | 3 4 5
            0                | 0       | 3                       | 1        | 3
            0                | 0       | 2 3                     | 1        | 3
            0                | 0       | 3 2                     | 1        | 2
            3                | 0       | 3                       | 4        | 1 2 4 5
            """)
    void removesUnavailableReplicasFirstAndThePrimaryLast(int unhealthy, int crashed, String primaries, int replicas,
            String remaining) {
        Scenario web = grown(Scenario.nodes(1), "none", 0);
        Stream.of(primaries.split(" ")).map(Integer::valueOf).filter(slot -> slot > 0).forEach(slot -> web
                .reportContainer(web.newest(slot), container -> container.setPrimary(true)).advance(100));
        if (unhealthy > 0) {
            web.reportContainer(web.newest(unhealthy), container -> container.setUnhealthy(true));
        }
        if (crashed > 0) {
            web.observe(crashed, TaskState.TASK_STATE_FAILED);
        }

        finishStops(web.scale(replicas));

        assertThat(slots(web).stream().map(String::valueOf).collect(Collectors.joining(" "))).isEqualTo(remaining);
    }

    @ParameterizedTest
    @CsvSource({"5, true", "4, true", "3, false"})
    void thePlanOfMembersSaysIfThePrimaryLeaves(int primary, boolean leaves) {
        Scenario web = members(1).update(task -> task.addPrimaryCommand("leads"));
        web.reportContainer(web.oldest(primary), container -> container.setPrimary(true));
        Service.Builder scaled = web.service().toBuilder();
        scaled.getReplicatedBuilder().setReplicas(3);

        assertThat(new SurplusSlots(web.state(), scaled.build()).plan().map(SlotsText::format))
                .contains("slots 5, 4 (scale-down, 1 at a time" + (leaves ? ", includes the primary)" : ")"));
    }

    @Test
    void aPlanNamesTheSlotsOfAJob() {
        Scenario job = Scenario.nodes(1).createJob("job:1", 3, 3, RestartPolicy.Condition.NONE).settle()
                .observe(3, TaskState.TASK_STATE_COMPLETE);
        Service.Builder scaled = job.service().toBuilder();
        scaled.getReplicatedBuilder().setReplicas(2);
        assertThat(new SurplusSlots(job.state(), scaled.build()).plan().map(SlotsText::format))
                .contains("slot 2 (scale-down)");
        assertThat(slots(job.scale(2))).containsExactly(1, 3);
    }

    @Test
    void aPlanCountsTheSlotsThatItDoesNotName() {
        Scenario web = Scenario.nodes(1).create("web:1", 103);
        Service stopped = web.service().toBuilder().setReplicated(ReplicatedMode.newBuilder().setReplicas(0)).build();
        assertThat(SlotsText.format(new SurplusSlots(web.state(), stopped).plan().orElseThrow()))
                .startsWith("slots 103, 102, ").endsWith(", 5, 4 and 3 more (scale-down)");
    }

    @ParameterizedTest
    @CsvSource({"1, 5 4", "4, 5", "5, 4"})
    void aTaskThatIsDownDelaysNothing(int down, String waves) {
        Scenario web = members(1).observe(down, TaskState.TASK_STATE_FAILED).scale(3);
        assertThat(slots(web)).hasSize(down == 1 ? 4 : 3);
        assertThat(finishStops(web)).isEqualTo(waves);
        assertThat(slots(web)).containsExactly(1, 2, 3);
    }

    @Test
    void aMemberThatIsKeptUnhealthyDelaysNothing() {
        Scenario web = members(1);
        web.reportContainer(web.newest(5), container -> container.setUnhealthy(true));
        assertThat(finishStops(web.scale(2))).isEqualTo("4+5 3");
    }

    @Test
    void aMemberThatIsLostWhileItStopsDelaysNothing() {
        Scenario web = members(1).scale(3);
        web.nodeDown(stopping(web).getFirst().getNodeId());
        assertThat(stoppingSlots(web)).isEqualTo("4");
    }

    @Test
    void scalingUpMeanwhileLeavesNoGap() {
        Scenario web = members(1).observe(3, TaskState.TASK_STATE_FAILED).scale(2).scale(3);
        assertThat(finishStops(web)).isEqualTo("5 4");
        assertThat(slots(web)).containsExactly(1, 2, 3);
    }

    @Test
    void anUpdateWaitsForTheMembersThatLeaveHoweverLongTheyTake() {
        Scenario web = members(1);
        web.atOnce(() -> web.update(spec -> {
            spec.getContainerBuilder().setImage("web:2").setStopGracePeriod(Durations.fromMinutes(30));
            return spec;
        }).scale(3));
        for (String slot : List.of("5", "4", "1")) {
            assertThat(stoppingSlots(web.settle().advance(25 * 60_000))).isEqualTo(slot);
            assertThat(web.update()).startsWith("updating");
            web.observe(stopping(web).getFirst(), TaskState.TASK_STATE_SHUTDOWN);
        }
    }

    @Test
    void aDrainWaitsForTheMembersThatLeave() {
        Scenario web = members(1).scale(3).availability("n1", Node.Availability.DRAIN);
        assertThat(finishStops(web)).isEqualTo("5 4 1 2 3");
    }

    @Test
    void theCommandWaitsUntilTheLastMemberHasStopped() {
        Scenario web = members(1).scale(3).observe(1, TaskState.TASK_STATE_FAILED);
        UpdateGoal goal = UpdateGoal.getDefaultInstance();
        List<UpdateOutcome.Result> results = new ArrayList<>();
        for (int step = 0; step < 6; step++) {
            UpdateOutcome outcome = new ServiceViews(web.state()).progress(web.service(), goal, web.now()).getService()
                    .getOutcome();
            goal = outcome.getGoal();
            results.add(outcome.getResult());
            if (step == 2 || step == 3) {
                web.observe(stopping(web).getFirst(), TaskState.TASK_STATE_SHUTDOWN);
            } else {
                web.settleFor(6_000);
            }
        }
        assertThat(results.subList(0, 4)).containsOnly(UpdateOutcome.Result.PENDING);
        assertThat(results.getLast()).isEqualTo(UpdateOutcome.Result.SUCCEEDED);
    }

    @Test
    void aNewLeaderKeepsThePace() {
        for (int plan = 0; plan < 16; plan++) {
            for (int committed = 0; committed < 3; committed++) {
                Scenario web = grown(Scenario.nodes(1, new Scenario.Failover(plan, committed, 1_000)), "volume", 1);
                assertThat(finishStops(web.scale(2))).as("plan %d, %d mutations", plan, committed).isEqualTo("5 4 3");
            }
        }
    }
}
