package dev.mure.manager.operations.stack;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.manager.operations.service.ServiceViews;
import dev.mure.manager.planning.explain.Explanations;
import dev.mure.manager.planning.explain.ManagerObservations;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.v1.Domain;
import dev.mure.v1.Explanation;
import dev.mure.v1.Mutation;
import dev.mure.v1.ObserveTask;
import dev.mure.v1.Task;
import dev.mure.v1.TaskStatus;
import dev.mure.v1.Urgency;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

/** Tests how users learn of a health check that does not fit its program. */
class HealthCheckAdviceTest {

    private final StackScenario stack = new StackScenario();

    private void report(String service, Consumer<TaskStatus.Builder> change) {
        Task task = List.copyOf(stack.state().tasksOfService(stack.storedService(service).getId())).getLast();
        TaskStatus.Builder status = task.getStatus().toBuilder();
        change.accept(status);
        stack.cluster.commit(Mutation.newBuilder().setObserveTask(ObserveTask.newBuilder().setTaskId(task.getId())
                .setNodeId(task.getNodeId()).setStatus(status)
                .setSessionId(stack.state().node(task.getNodeId()).orElseThrow().getSession().getId())));
    }

    private List<Explanation> explain(String service) {
        return new Explanations(stack.state(), stack.cluster.now(), ManagerObservations.HEALTHY)
                .of(stack.storedService(service));
    }

    private List<String> warnings(String service) {
        return new ServiceViews(stack.state()).service(stack.storedService(service)).getWarningsList();
    }

    @Test
    void aRedirectThatPassesIsAWarningAndANoteThatNamesTheDomain() throws RejectedException {
        stack.service("web", "web:1", spec -> {
            spec.getTaskBuilder().getContainerBuilder().getHealthBuilder().getProbeBuilder().setHttpPath("/up");
            spec.getEndpointBuilder().addDomainsBuilder().setName("shop.test").setTarget(80).setTls(Domain.Tls.OFF);
            return spec;
        }).deploy();
        stack.runToEndListening();

        report("web", status -> status.getContainerBuilder().setProbeWarning("status 301"));

        assertThat(warnings("web")).containsExactly("status 301");
        assertThat(stack.view().getWarningsList()).containsExactly("service shop_web: status 301");
        assertThat(explain("web")).filteredOn(explanation -> explanation.getCause().equals("probe-redirected"))
                .singleElement().returns(Urgency.URGENCY_NOTE, Explanation::getUrgency)
                .returns("mure service update --health-host shop.test shop_web", Explanation::getCommand);
    }
}
