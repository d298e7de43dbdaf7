package dev.mure.manager.planning.explain.data;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.manager.planning.Scenario;
import dev.mure.manager.planning.explain.Explanations;
import dev.mure.manager.planning.explain.model.ManagerObservations;
import dev.mure.manager.planning.images.ImageScenario;
import dev.mure.v1.Explanation;
import dev.mure.v1.Mutation;
import dev.mure.v1.ObserveTask;
import dev.mure.v1.Origin;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import dev.mure.v1.TaskStatus;
import dev.mure.v1.Urgency;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class ImageCausesTest {

    private static List<Explanation> explain(ImageScenario images) {
        Scenario web = images.cluster;
        return new Explanations(web.state(), web.now(),
                new ManagerObservations(Optional.empty(), Optional.empty(), Map.of(), Optional.empty()))
                .of(web.service());
    }

    private static ImageScenario runningFromN1() {
        ImageScenario images = new ImageScenario(2).push(1, "n1").run(1);
        images.cluster.settleFor(30_000);
        return images;
    }

    private static void reportFetchFailure(Scenario web) {
        Task task = web.newest(1);
        web.commit(Mutation.newBuilder().setObserveTask(ObserveTask.newBuilder().setTaskId(task.getId())
                .setNodeId(task.getNodeId())
                .setSessionId(web.state().node(task.getNodeId()).orElseThrow().getSession().getId())
                .setStatus(TaskStatus.newBuilder().setState(TaskState.TASK_STATE_PREPARING).setRegistryTrouble(true)
                        .setError("can't fetch the pushed image: no copy of image app:1 is reachable"
                                + " (n1: timed out)"))));
    }

    @Test
    void reportsNothingWhileACopyIsReachable() {
        assertThat(explain(runningFromN1())).isEmpty();
    }

    @Test
    void reportsOnceThatAllCopiesAreOnNodesThatAreDown() {
        ImageScenario images = new ImageScenario(2).push(1, "n1").down("n1").run(1);
        reportFetchFailure(images.cluster);
        assertThat(explain(images)).singleElement().satisfies(problem -> {
            assertThat(problem.getCause()).isEqualTo("image-unreachable");
            assertThat(problem.getUrgency()).isEqualTo(Urgency.URGENCY_BROKEN);
            assertThat(problem.getSummary()).isEqualTo("no copy of image app:1 is reachable");
            assertThat(problem.getFollowsFromList()).extracting(Origin::getName).containsExactly("n1");
            assertThat(problem.getStep()).startsWith("start n1 again, or push");
            assertThat(problem.getCommand())
                    .isEqualTo("mure image push app:1 && mure service update --image app:1 web");
        });
    }

    @Test
    void reportsATaskThatCannotFetchFromAConnectedNode() {
        ImageScenario images = new ImageScenario(2).push(1, "n1").run(1);
        reportFetchFailure(images.cluster);
        assertThat(explain(images)).singleElement().satisfies(problem -> {
            assertThat(problem.getCause()).isEqualTo("image-unreachable");
            assertThat(problem.getSummary()).contains("n1: timed out");
        });
    }

    @Test
    void notesThatARollbackWouldFail() {
        ImageScenario images = runningFromN1().push(2, "n2").run(2);
        images.cluster.settleFor(30_000);
        images.report("n1", ImageScenario.SIZE, List.of());
        assertThat(explain(images)).singleElement().satisfies(problem -> {
            assertThat(problem.getUrgency()).isEqualTo(Urgency.URGENCY_NOTE);
            assertThat(problem.getSummary()).startsWith("a rollback to revision 2 would fail: no copy");
            assertThat(problem.getDetails(0)).endsWith(ImageScenario.digest(1) + " is on no node");
        });
    }
}
