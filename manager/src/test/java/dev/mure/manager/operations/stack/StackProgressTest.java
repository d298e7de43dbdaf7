package dev.mure.manager.operations.stack;

import static dev.mure.manager.operations.stack.StackScenario.replicas;
import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.manager.operations.service.ControlRollout;
import dev.mure.manager.operations.service.RollbackService;
import dev.mure.manager.planning.explain.Explanations;
import dev.mure.manager.planning.explain.model.ManagerObservations;
import dev.mure.manager.planning.stack.steps.StepEvaluator;
import dev.mure.manager.planning.task.Slot;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.v1.AbortRollout;
import dev.mure.v1.ControlRolloutRequest;
import dev.mure.v1.DeployedRelease;
import dev.mure.v1.Explanation;
import dev.mure.v1.NamedObject;
import dev.mure.v1.NamedObject.KindCase;
import dev.mure.v1.RollbackServiceRequest;
import dev.mure.v1.RollbackServiceResponse;
import dev.mure.v1.StackDeployment;
import dev.mure.v1.StackServiceView;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import dev.mure.v1.TaskStatus;
import dev.mure.v1.Urgency;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests what users see while they wait for a deployment, and before they abort or roll back. */
class StackProgressTest {

    private final StackScenario shop = new StackScenario();

    private StackServiceView web() {
        return shop.view().getServicesList().stream().filter(service -> service.getName().equals("shop_web"))
                .findFirst().orElseThrow();
    }

    private Task newestTask() {
        return Slot.existingOf(shop.state(), shop.storedService("web").getId()).getFirst().tasks().getLast();
    }

    private List<Explanation> explain() {
        return new Explanations(shop.state(), shop.cluster.now(), ManagerObservations.HEALTHY).ofStack(
                shop.state().objectNamed(KindCase.STACK, "shop"), StackMembers.services(shop.state(), "shop"));
    }

    private void reportFailedCheck() {
        TaskStatus.Builder status = newestTask().getStatus().toBuilder();
        status.getContainerBuilder().getLastCheckBuilder().setOutcome("exit code 1").setOutput("password=x");
        shop.report(newestTask(), status);
    }

    @Test
    void aNewServiceShowsItsLastCheckButNoStoredMessageHasIt() throws RejectedException {
        shop.service("web", "hang:1", replicas(1)).deploy();
        shop.advance(5);
        reportFailedCheck();

        assertThat(web().getMessage())
                .matches("waits for its health check on n. \\(last result: exit code 1: password=x\\)");
        assertThat(explain().getLast()).returns(Urgency.URGENCY_NOTE, Explanation::getUrgency)
                .returns(List.of("password=x"), Explanation::getLastOutputList)
                .matches(note -> !note.toBuilder().clearLastOutput().toString().contains("password"))
                .matches(note -> note.getSummary().endsWith("(last result: exit code 1)"));
        shop.runToEnd();
        assertThat(shop.state().objectNamed(KindCase.STACK, "shop").orElseThrow().toString()).contains("does not run")
                .doesNotContain("password");
    }

    @Test
    void anUpdateCountsItsUpdatedSlotsAndThreatensNoKill() throws RejectedException {
        shop.service("db", "db:1").service("web", "busy:1", replicas(2)).deploySuccessfully();
        shop.service("web", "web:2", replicas(2)).deploy();
        shop.advance(4);

        assertThat(web()).matches(StackServiceView::hasUpdatedSlots).returns(0, StackServiceView::getUpdatedSlots);
        assertThat(web().getMessage()).matches("waits for the old task to stop: \\w+ left at most");
        assertThat(web().hasDeployed()).isFalse();
    }

    @Test
    void aCompletedDeploymentNamesTheImagesAndUrlsOfItsChangedServices() throws RejectedException {
        shop.service("db", "db:1").deploySuccessfully();
        shop.service("web", "web:1", spec -> {
            spec.getEndpointBuilder().addDomainsBuilder().setName("shop.test").setTarget(80);
            spec.getEndpointBuilder().addDomainsBuilder().setName("www.shop.test").setRedirect("shop.test");
            return spec;
        }).deploy();
        shop.runToEndListening();

        assertThat(shop.view().getServicesList()).filteredOn(StackServiceView::hasDeployed)
                .map(StackServiceView::getDeployed)
                .containsExactly(DeployedRelease.newBuilder().setImage("web:1").addUrls("https://shop.test").build());
    }

    @Test
    void aNewServiceShowsItsFirstCrash() throws RejectedException {
        shop.service("web", "hang:1", replicas(1)).deploy();
        shop.advance(1);
        shop.report(newestTask(), TaskStatus.newBuilder().setState(TaskState.TASK_STATE_FAILED)
                .setError("task: non-zero exit (1)").addLastOutput("no database"));
        shop.advance(1);

        assertThat(web().getCrashedTask().getTask().getStatus().getLastOutputList()).containsExactly("no database");
    }

    @Test
    void anAbortAtACanarySaysThatTheStackIsRolledBack() throws RejectedException {
        for (int release = 1; release <= 2; release++) {
            shop.service("worker", "app:" + release).service("web", "app:" + release, spec -> {
                spec.getUpdateBuilder().getCanaryBuilder().setCount(1);
                return replicas(2).apply(spec);
            }).deploy();
            shop.runToEnd();
        }
        assertThat(explain()).map(Explanation::getSummary).contains("is being deployed, and waits for you at shop_web");

        assertThat(shop.decide(new ControlRollout(ControlRolloutRequest.newBuilder().setService("shop_web")
                .setAbort(AbortRollout.getDefaultInstance()).build())).getWarningsList())
                .containsExactly("this also rolls back the deployment of stack shop");
        NamedObject stack =
                StepEvaluator.stackFailedBy(shop.state(), shop.storedService("web"), shop.cluster.now()).orElseThrow();
        assertThat(new StackRollbacks(shop.state(), stack).planAfterFailure(shop.storedService("web")).getTargetsList())
                .containsExactly("shop_web: revision 1 (app:1)", "shop_worker: revision 1 (app:1)");
        shop.runToEnd();
        assertThat(shop.runningImages()).isEqualTo("web=app:1,app:1 worker=app:1");

        assertThat(shop.view().getAborted()).isTrue();
        assertThat(shop.state().objectNamed(KindCase.STACK, "shop").orElseThrow().getStack().getHistoryList().getLast())
                .returns(StackDeployment.Outcome.ROLLED_BACK, StackDeployment::getOutcome)
                .returns("", StackDeployment::getError);
        assertThat(explain()).as("nothing has failed, so there is nothing to fix").isEmpty();
    }

    @Test
    void aRollbackThatOnlyUndoesARestartNamesThePreviousRelease() throws RejectedException {
        shop.service("web", "app:1", replicas(1)).deploySuccessfully();
        shop.service("web", "app:2", replicas(1)).deploySuccessfully();
        for (int restarts = 1; restarts <= 2; restarts++) {
            int count = restarts;
            shop.updateManually("web", spec -> spec.setTask(spec.getTask().toBuilder().setForceUpdate(count)))
                    .advance(30);
        }
        RollbackServiceRequest.Builder rollback = RollbackServiceRequest.newBuilder().setService("shop_web");

        assertThat(shop.decide(new RollbackService(rollback.build()))).returns(3L, RollbackServiceResponse::getRevision)
                .returns(List.of("this only undoes a restart, so app:2 keeps running; to return to app:1: mure service"
                        + " rollback --to 1 shop_web"), RollbackServiceResponse::getWarningsList);
        assertThat(shop.decide(new RollbackService(rollback.setToRevision(1).build())).getWarningsList()).isEmpty();
        assertThat(shop.advance(30).runningImages()).isEqualTo("web=app:1");
    }

    @Test
    void theWarningAboutARestartNamesARevisionWithTheSameImageByItsNumber() throws RejectedException {
        shop.service("web", "app:1", replicas(1)).deploySuccessfully();
        shop.updateManually("web", spec -> {
            spec.getTaskBuilder().getContainerBuilder().addArgs("--verbose");
            return spec;
        }).advance(30);
        shop.updateManually("web", spec -> spec.setTask(spec.getTask().toBuilder().setForceUpdate(1))).advance(30);
        RollbackServiceRequest rollback = RollbackServiceRequest.newBuilder().setService("shop_web").build();
        String advice =
                " a restart, so app:1 keeps running; to return to revision 1: mure service rollback --to 1 shop_web";

        assertThat(shop.decide(new RollbackService(rollback)).getWarningsList())
                .containsExactly("this only undoes" + advice);
        shop.advance(30);
        assertThat(shop.decide(new RollbackService(rollback)).getWarningsList())
                .containsExactly("this only repeats" + advice);
    }
}
