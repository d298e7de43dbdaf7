package dev.mure.manager.operations.stack;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.TextFormat;
import dev.mure.manager.operations.service.CreateService;
import dev.mure.manager.operations.service.RequestLogin;
import dev.mure.manager.operations.service.ResolvedImage;
import dev.mure.manager.operations.service.ServiceViews;
import dev.mure.manager.planning.explain.Explanations;
import dev.mure.manager.planning.explain.model.ManagerObservations;
import dev.mure.manager.planning.images.PushedImages;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.v1.Domain;
import dev.mure.v1.Explanation;
import dev.mure.v1.ImageContent;
import dev.mure.v1.ImageDetails;
import dev.mure.v1.Mutation;
import dev.mure.v1.ObserveTask;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.StackService;
import dev.mure.v1.StackSpec;
import dev.mure.v1.Task;
import dev.mure.v1.TaskSpec;
import dev.mure.v1.TaskState;
import dev.mure.v1.TaskStatus;
import dev.mure.v1.Urgency;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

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

    private List<String> createMigration(String fields) throws IOException, RejectedException {
        ServiceSpec.Builder spec = ServiceSpec.newBuilder().setName("shop_migrate");
        TextFormat.merge(fields, spec);
        spec.getTaskBuilder().getContainerBuilder().setImage("web:1");
        ImageDetails image = PushedImages.details(ImageContent.newBuilder().setHealthCheck(true).build());
        return stack.decide(new CreateService("id", spec.build(), new RequestLogin(Optional.empty()),
                new ResolvedImage(Optional.empty(), List.of(), Optional.of(image)))).getWarningsList();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            replicated_job {} task { container { args: 'migrate' } }                         | use --no-healthcheck
            global_job {} task { container { command: 'migrate' health { retries: 9 } } }    | use --no-healthcheck
            replicated_job {} task { container { args: 'migrate' } } labels { key: 'com.docker.stack.namespace' value: 'shop' } | {disable: true}
            replicated_job {} task { container { args: 'migrate' health { test: 'NONE' } } } |
            replicated_job {}                                                                |
            task { container { args: 'serve' } }                                             |
            """)
    void warnsOfAJobThatInheritsACheckForAnotherProgram(String fields, @Nullable String advice) throws Exception {
        List<String> warnings = createMigration(fields);

        assertThat(warnings).hasSize(advice == null ? 0 : 1).isEqualTo(warnings("migrate"))
                .allSatisfy(warning -> assertThat(warning).contains("inherits the image's HEALTHCHECK", advice));
    }

    @ParameterizedTest
    @ValueSource(strings = {"NONE", "ON_FAILURE"})
    void advisesTurningOffTheCheckThatStoppedAJob(String restart) throws Exception {
        createMigration(
                "replicated_job {} task { container { args: 'migrate' } restart { condition: " + restart + " } }");
        stack.advance(10);

        report("migrate", status -> status.setState(TaskState.TASK_STATE_FAILED)
                .setError("task: unhealthy container: the image's HEALTHCHECK failed (--no-healthcheck turns it off)"));

        assertThat(explain("migrate")).singleElement()
                .returns("mure service update --no-healthcheck shop_migrate", Explanation::getCommand);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            etcdctl endpoint health | hang:1 | if the services must find each other first, have them call shop_a.1, shop_b.1
            curl http://a:80/up     | hang:2 | have the check call localhost
            mysqladmin ping -h a    | hang:2 | have the check call localhost
            curl http://a.1/up      | hang:2 | fix the cause
            pg_isready -U a         | hang:2 | fix the cause
            """)
    void mentionsNamesOnlyIfTheCheckMayWaitForOne(String check, String otherImage, String advice) throws Exception {
        stack.cluster.joinMesh("n1").joinMesh("n2");
        StackSpec.Builder spec = stack.service("a", "hang:1").service("b", otherImage).stackSpec().toBuilder();
        spec.addNetworksBuilder().setName("shop_default");
        for (StackService.Builder service : spec.getServicesBuilderList()) {
            TaskSpec.Builder task = service.getSpecBuilder().getTaskBuilder();
            task.addNetworksBuilder().setTarget("shop_default")
                    .addAliases(service.getSpec().getName().replace("shop_", ""));
            task.getContainerBuilder().getHealthBuilder().addTest("CMD-SHELL").addTest(check);
        }
        stack.deploy(false, spec.build());
        stack.advance(10);

        report("a", status -> status.setState(TaskState.TASK_STATE_FAILED).setError("task: unhealthy container: no"));

        assertThat(explain("a").getFirst().getStep()).startsWith(advice);
    }
}
