package dev.mure.cli.command.service;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.cli.process.ExitCode;
import dev.mure.cli.testing.CliRun;
import dev.mure.cli.testing.SampleViews;
import dev.mure.cli.testing.StubHttpManager;
import dev.mure.cli.testing.TestWithManager;
import dev.mure.v1.GlobalJobMode;
import dev.mure.v1.GlobalMode;
import dev.mure.v1.IngressPort;
import dev.mure.v1.ListServicesRequest;
import dev.mure.v1.ListServicesResponse;
import dev.mure.v1.PortConfig;
import dev.mure.v1.ReplicatedJobMode;
import dev.mure.v1.ServiceView;
import java.io.IOException;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class ServiceListTest extends TestWithManager {

    private static ServiceView named(String name, String image) {
        ServiceView.Builder service = SampleViews.redis().toBuilder().setRunningTasks(1);
        service.getSpecBuilder().setName(name).getTaskBuilder().getContainerBuilder().setImage(image);
        return service.build();
    }

    @BeforeEach
    void stubServices() {
        manager.respond("ListServices", ListServicesResponse.newBuilder().addServices(SampleViews.redis())
                .addServices(named("web10", "nginx:1.25@sha256:abc")).addServices(named("web2", "nginx:1.25")).build());
    }

    @Test
    void matchesDockerOutput() {
        assertThat(mure("service", "ls")).isEqualTo(new CliRun(ExitCode.OK, """
                ID             NAME      MODE         REPLICAS   IMAGE         PORTS
                9mil5ulekirt   redis     replicated   3/3        redis:3.0.6  \s
                9mil5ulekirt   web2      replicated   1/3        nginx:1.25   \s
                9mil5ulekirt   web10     replicated   1/3        nginx:1.25   \s
                """, ""));
        assertThat(mure("service", "list")).isEqualTo(mure("service", "ls"));
    }

    @Test
    void showsWhyTasksDoNotRun() {
        manager.respond("ListServices", ListServicesResponse.newBuilder().addServices(SampleViews.redis())
                .addServices(named("web", "web:9").toBuilder().setTrouble("web.2: no such image: web:9")).build());
        assertThat(mure("service", "ls").out()).as("the default first response").doesNotContain("ERROR");
        assertThat(mure("service", "ls").out()).isEqualTo("""
                ID             NAME      MODE         REPLICAS   IMAGE         PORTS     ERROR
                9mil5ulekirt   redis     replicated   3/3        redis:3.0.6            \s
                9mil5ulekirt   web       replicated   1/3        web:9                   "web.2: no such image: web:9"
                """);
    }

    @Test
    void printsOnlyIds() {
        assertThat(mure("service", "ls", "-q").out()).isEqualTo("9mil5ulekirt\n".repeat(3));
    }

    @Test
    void appliesTheFormat() {
        assertThat(mure("service", "ls", "--format", "{{.Name}}: {{.Replicas}}").out())
                .isEqualTo("redis: 3/3\nweb2: 1/3\nweb10: 1/3\n");
        assertThat(mure("service", "ls", "--format", "json").out()).startsWith(
                "{\"Error\":\"\",\"ID\":\"9mil5ulekirt\",\"Image\":\"redis:3.0.6\",\"Mode\":\"replicated\",\"Name\":\"redis\",\"Ports\":\"\",\"Replicas\":\"3/3\"}\n");
        assertThat(mure("service", "ls", "--format", "table {{.Name}}\\t{{.Image}}").out())
                .startsWith("NAME      IMAGE\n");
    }

    @Test
    void sendsTheFiltersToTheManager() throws IOException {
        mure("service", "ls", "--filter", "id=9m", "-f", "label=a=b", "--filter=name=web", "-f", "name=red", "-f",
                "mode=replicated");

        assertThat(ListServicesRequest.parseFrom(manager.bodies("ListServices").getFirst()))
                .isEqualTo(ListServicesRequest.newBuilder().addIds("9m").addLabels("a=b").addNames("web")
                        .addNames("red").build());
    }

    @Test
    void filtersByMode() {
        assertThat(mure("service", "ls", "-q", "-f", "mode=global")).isEqualTo(new CliRun(ExitCode.OK, "", ""));
    }

    @Test
    void rejectsInvalidFiltersAndFormatsInOneLine() {
        assertThat(mure("service", "ls", "-f", "color=red").err())
                .isEqualTo(
                        "mure: unknown filter \"color\" (valid filters: id, label, mode, name); see 'mure service ls --help'\n");
        assertThat(mure("service", "ls", "-f", "name").err())
                .isEqualTo(
                        "mure: invalid value \"name\" for --filter: expected KEY=VALUE; see 'mure service ls --help'\n");
        assertThat(mure("service", "ls", "-f", "mode=x").exitCode()).isEqualTo(ExitCode.WRONG_USAGE);
        assertThat(mure("service", "ls", "--format", "{{.Nmae}}").err())
                .isEqualTo("mure: invalid template in --format: no field .Nmae "
                        + "(there are: .ID, .Name, .Mode, .Replicas, .Image, .Ports, .Error); see 'mure service ls --help'\n");
    }

    @Test
    void showsGlobalServices() throws IOException {
        ServiceView.Builder global = SampleViews.redis().toBuilder().setRunningTasks(4).setDesiredTasks(5);
        global.getSpecBuilder().setName("g").setGlobal(GlobalMode.getDefaultInstance()).getTaskBuilder()
                .addPorts(PortConfig.newBuilder().setTargetPort(80).setPublishedPort(8080)
                        .setMode(PortConfig.PublishMode.HOST));
        IngressPort.Builder port = IngressPort.newBuilder();
        global.getSpecBuilder().getEndpointBuilder()
                .addPorts(port.setTargetPort(90).setPublishedPort(8001))
                .addPorts(port.setTargetPort(90).setPublishedPort(8002))
                .addPorts(port.setTargetPort(80).setPublishedPort(8000))
                .addPorts(port.setTargetPort(70).setPublishedPort(9000))
                .addPorts(port.setTargetPort(71).setPublishedPort(9001))
                .addPorts(port.setTargetPort(5432).setPublishedPort(5432).setOnlyAt("127.0.0.1"));
        try (StubHttpManager other = StubHttpManager.onTcp()) {
            other.respond("ListServices",
                    ListServicesResponse.newBuilder().addServices(SampleViews.redis()).addServices(global).build());

            assertThat(CliRun.of(other, "service", "ls", "-f", "mode=global").out()).isEqualTo("""
                    ID             NAME      MODE      REPLICAS   IMAGE         PORTS
                    9mil5ulekirt   g         global    4/5        redis:3.0.6   127.0.0.1:5432->5432/tcp, *:8000->80/tcp, *:8001-8002->90/tcp, *:9000-9001->70-71/tcp
                    """);
        }
    }

    @Test
    void showsJobProgressAndMaxReplicasPerNode() throws IOException {
        ServiceView.Builder job =
                SampleViews.redis().toBuilder().setRunningTasks(1).setDesiredTasks(2).setCompletedTasks(3);
        job.getSpecBuilder().setName("j")
                .setReplicatedJob(ReplicatedJobMode.newBuilder().setMaxConcurrent(2).setTotalCompletions(5));
        ServiceView.Builder globalJob = job.clone();
        globalJob.getSpecBuilder().setName("k").setGlobalJob(GlobalJobMode.getDefaultInstance());
        ServiceView.Builder spread = SampleViews.redis().toBuilder();
        spread.getSpecBuilder().getTaskBuilder().getPlacementBuilder().setMaxReplicas(1);
        try (StubHttpManager other = StubHttpManager.onTcp()) {
            other.respond("ListServices", ListServicesResponse.newBuilder().addServices(job).addServices(globalJob)
                    .addServices(spread).build());

            assertThat(CliRun.of(other, "service", "ls").out()).isEqualTo("""
                    ID             NAME      MODE             REPLICAS               IMAGE         PORTS
                    9mil5ulekirt   j         replicated job   1/2 (3/5 completed)    redis:3.0.6  \s
                    9mil5ulekirt   k         global job       1/2 (3/5 completed)    redis:3.0.6  \s
                    9mil5ulekirt   redis     replicated       3/3 (max 1 per node)   redis:3.0.6  \s
                    """);
            assertThat(CliRun.of(other, "service", "ls", "-f", "mode=global-job", "--format", "{{.Name}}").out())
                    .isEqualTo("k\n");
        }
    }
}
