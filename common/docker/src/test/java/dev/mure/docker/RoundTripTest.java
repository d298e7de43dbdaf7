package dev.mure.docker;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import com.google.protobuf.TextFormat;
import dev.mure.node.template.JsonTreeWriter;
import dev.mure.v1.HealthConfig;
import dev.mure.v1.ServiceSpec;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Tests that fields unknown to a Docker client survive its read-modify-write cycle. */
class RoundTripTest {

    private static final ServiceSpec STORED = spec("""
            name: 'web'
            labels { key: 'team' value: 'shop' }
            replicated { replicas: 4 }
            max_unavailable { percent: 25 }
            update { parallelism { percent: 50 } delay {} failure_action: PAUSE monitor { seconds: 5 } order: AUTO
              min_healthy { seconds: 3 } canary { count: 1 } pause_after { percent: 50 } }
            rollback { parallelism { count: 0 } monitor { seconds: 5 } failure_action: PAUSE order: STOP_FIRST }
            task {
              container { image: 'web:1' stop_grace_period { seconds: 10 } env: 'B=1' env: 'A=2'
                secrets { secret_id: 's1' secret_name: 'password' env: 'PASSWORD' }
                mounts { type: VOLUME source: 'data' target: '/data' } }
              restart { condition: ANY delay { seconds: 5 } max_delay { seconds: 60 } }
              placement { constraints: 'node.role==worker' volumes_elsewhere: true } }
            endpoint { mode: VIP drain_period { seconds: 7 } shutdown_delay { }
              ports { protocol: TCP target_port: 80 published_port: 8080 only_at: '127.0.0.1' }
              ports { protocol: TCP target_port: 81 published_port: 8081 client_address_kept: true } }""");
    private static final ServiceSpec DOCKER_VIEW = RoundTrip.toDocker(STORED, 4);

    private static ServiceSpec spec(String text) {
        try {
            return TextFormat.parse(text, ServiceSpec.class);
        } catch (TextFormat.ParseException e) {
            throw new IllegalArgumentException(e);
        }
    }

    /** Returns the spec as a Docker client receives it. */
    private static JsonObject json() {
        return JsonParser.parseString(JsonTreeWriter.compact(ServiceDocument.spec(DOCKER_VIEW))).getAsJsonObject();
    }

    private static ServiceSpec writeBack(JsonObject json) throws InvalidFieldException {
        return RoundTrip.fromDocker(STORED, DOCKER_VIEW, SpecReader.readService(json).spec());
    }

    @Test
    void unmodifiedSpecRoundTrips() throws InvalidFieldException {
        assertThat(writeBack(json())).isEqualTo(STORED);
    }

    @Test
    void keepsADrainPeriodOfZero() throws InvalidFieldException {
        ServiceSpec stored =
                STORED.toBuilder().clearEndpoint().mergeFrom(spec("endpoint { mode: VIP drain_period {} }")).build();
        ServiceSpec shown = RoundTrip.toDocker(stored, 4);
        String json = JsonTreeWriter.compact(ServiceDocument.spec(shown));

        assertThat(json).doesNotContain("DrainPeriod");
        assertThat(RoundTrip.fromDocker(stored, shown, read(json))).isEqualTo(stored);
    }

    @Test
    void keepsDomainsSharesAndTheProbeUntilATestReplacesIt() throws InvalidFieldException {
        ServiceSpec stored = STORED.toBuilder().mergeFrom(spec("""
                task { container { health { retries: 3 probe { port: 80 http_path: '/up' } } } }
                update { shares { percent: 10 } no_judge: true }
                endpoint { domains { name: 'a.test' target: 80 } }""")).build();
        ServiceSpec shown = RoundTrip.toDocker(stored, 1);
        String json = JsonTreeWriter.compact(ServiceDocument.spec(shown));
        String withTest = json.replace("\"Retries\"", "\"Test\":[\"NONE\"],\"Retries\"");

        assertThat(json).doesNotContain("a.test", "Shares", "Probe", "DrainPeriod");
        assertThat(RoundTrip.fromDocker(stored, shown, read(json))).isEqualTo(stored);
        assertThat(RoundTrip.fromDocker(stored, shown, read(withTest)).getTask().getContainer().getHealth())
                .isEqualTo(HealthConfig.newBuilder().addTest("NONE").setRetries(3).build());
    }

    private static ServiceSpec read(String json) throws InvalidFieldException {
        return SpecReader.readService(JsonParser.parseString(json).getAsJsonObject()).spec();
    }

    @Test
    void keepsTheScheduleAndTheTimeoutOfAJob() throws InvalidFieldException {
        ServiceSpec job = spec("""
                name: 'report' replicated_job { total_completions: 1 } task { container { image: 'report:1' } }
                schedule { cron: '17 3 * * *' time_zone: 'Europe/Berlin' } job_timeout { seconds: 60 }""");
        ServiceSpec shown = RoundTrip.toDocker(job, 1);
        String json = JsonTreeWriter.compact(ServiceDocument.spec(shown));

        ServiceSpec sent =
                SpecReader.readService(JsonParser.parseString(json.replace(":1\"", ":2\"")).getAsJsonObject()).spec();

        assertThat(json).doesNotContain("Schedule", "JobTimeout");
        assertThat(RoundTrip.fromDocker(job, shown, sent).getSchedule()).isEqualTo(job.getSchedule());
        assertThat(RoundTrip.fromDocker(job, shown, sent).getJobTimeout().getSeconds()).isEqualTo(60);
    }

    @Test
    void exposesOnlyFieldsThatDockerClientsSupport() {
        JsonObject json = json();
        assertThat(json.keySet()).isEqualTo(Set.of("Name", "Labels", "TaskTemplate", "Mode", "UpdateConfig",
                "RollbackConfig", "EndpointSpec"));
        assertThat(json.getAsJsonObject("UpdateConfig").get("Parallelism").getAsInt()).isEqualTo(2);
        assertThat(json.toString()).contains("\"File\":{\"Name\":\"password\"").doesNotContain("127.0.0.1");
    }

    @Test
    void appliesOnlyTheClientsChanges() throws InvalidFieldException {
        JsonObject json = json();
        json.getAsJsonObject("Labels").addProperty("a", "b");
        json.getAsJsonObject("UpdateConfig").addProperty("Parallelism", 3);
        json.getAsJsonObject("EndpointSpec").getAsJsonArray("Ports").get(0).getAsJsonObject().addProperty("TargetPort",
                90);
        json.getAsJsonObject("EndpointSpec").getAsJsonArray("Ports").remove(1);

        ServiceSpec.Builder expected = STORED.toBuilder();
        expected.addLabelsBuilder(0).setKey("a").setValue("b");
        expected.getUpdateBuilder().getParallelismBuilder().setCount(3);
        expected.getEndpointBuilder().removePorts(1).getPortsBuilder(0).setTargetPort(90);
        assertThat(writeBack(json)).isEqualTo(expected.build());
    }

    @Test
    void removesFieldsThatTheClientRemoved() throws InvalidFieldException {
        JsonObject json = json();
        JsonObject container = json.getAsJsonObject("TaskTemplate").getAsJsonObject("ContainerSpec");
        List.of("Env", "Secrets", "Mounts").forEach(container::remove);

        ServiceSpec.Builder expected = STORED.toBuilder();
        expected.getTaskBuilder().getContainerBuilder().clearEnv().clearSecrets().clearMounts();
        assertThat(writeBack(json)).isEqualTo(expected.build());
    }

    @Test
    void aNameServerThatIsShownWithoutLeadingZerosComesBackUnchanged() {
        ServiceSpec stored = spec("task { container { image: 'web:1' dns { nameservers: '010.96.1.254' } } }");
        ServiceSpec sent = spec("task { container { image: 'web:1' dns { nameservers: '10.96.1.254' } } }");

        assertThat(RoundTrip.fromDocker(stored, RoundTrip.toDocker(stored, 1), sent)).isEqualTo(stored);
    }
}
