package dev.mure.manager.api.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import com.google.protobuf.ByteString;
import dev.mure.v1.Label;
import dev.mure.v1.Mutation;
import dev.mure.v1.NamedObject;
import dev.mure.v1.NetworkAddress;
import dev.mure.v1.PutNode;
import dev.mure.v1.Service;
import dev.mure.v1.SetVirtualIps;
import dev.mure.v1.Task;
import dev.mure.v1.TaskStatus;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests Docker's lists above the size of a message, and the calls that lists cost. */
class DockerListsTest extends HttpServerFixture {

    private static final String MEGABYTE = "x".repeat(1 << 20);
    private static final Label LARGE_LABEL = Label.newBuilder().setKey("large").setValue(MEGABYTE).build();
    private static final String FILTERED_CONFIGS = "/configs?filters=%7B%22name%22:%5B%22c%22%5D%7D";
    private static final int COUNT = 18;
    private static final List<String> IDS = IntStream.range(10, 10 + COUNT).mapToObj(i -> "id" + i).toList();

    private static NamedObject.Builder object(String id) {
        return NamedObject.newBuilder().setId(id).setName(id).addLabels(LARGE_LABEL);
    }

    private static NamedObject.Builder network(String id) {
        NamedObject.Builder network = object(id);
        network.getNetworkBuilder().setSubnet("10.0.0.0/24");
        return network;
    }

    private static List<String> ids(JsonArray list, String key) {
        return list.asList().stream().map(element -> element.getAsJsonObject().get(key).getAsString()).toList();
    }

    private void createTasks(Task.Builder task) {
        for (int i = 0; i < COUNT; i++) {
            manager.state.apply(Mutation.newBuilder().setCreateTask(task.setId(IDS.get(i)).setSlot(i + 1)).build());
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"nodes", "networks", "secrets"})
    void listsEachObjectOnce(String kind) throws IOException {
        for (String id : IDS) {
            Mutation.Builder mutation = Mutation.newBuilder();
            switch (kind) {
                case "nodes" -> mutation.setPutNode(PutNode.newBuilder().setId(id).setName(id).addLabels(LARGE_LABEL));
                case "networks" -> mutation.setPutObject(network(id));
                default -> mutation.setPutObject(object(id)).getPutObjectBuilder().getSecretBuilder();
            }
            manager.state.apply(mutation.build());
        }
        String key = kind.equals("networks") ? "Id" : "ID";

        assertThat(ids(get('/' + kind).getAsJsonArray(), key)).filteredOn(id -> id.startsWith("id")).isEqualTo(IDS);
        // The only match is on the last page.
        assertThat(ids(get('/' + kind + "?filters=%7B%22name%22:%5B%22id27%22%5D%7D").getAsJsonArray(), key))
                .containsExactly("id27");
        Awaitility.await().atMost(Duration.ofMinutes(1)).until(() -> manager.budget.reservedBytes() == 0);
    }

    private List<String> createConfigs(int count, int bytes) {
        List<String> ids = IntStream.range(0, count).mapToObj(i -> "c" + (10_000 + i)).toList();
        for (String id : ids) {
            NamedObject.Builder config = NamedObject.newBuilder().setId(id).setName(id);
            config.getConfigBuilder().setData(ByteString.copyFrom(new byte[bytes]));
            manager.state.apply(Mutation.newBuilder().setPutObject(config).build());
        }
        return ids;
    }

    private List<String> recordCalls() {
        List<String> calls = new CopyOnWriteArrayList<>();
        beforeCall = calls::add;
        return calls;
    }

    @ParameterizedTest
    @CsvSource({"1001,3,3", "5,900000,4"})
    void readsTheDataOfFilteredConfigsInBatches(int count, int bytes, int expectedCalls) throws IOException {
        List<String> ids = createConfigs(count, bytes);
        List<String> calls = recordCalls();

        JsonArray configs = get(FILTERED_CONFIGS).getAsJsonArray();

        assertThat(ids(configs, "ID")).isEqualTo(ids);
        assertThat(configs).allSatisfy(config -> assertThat(
                config.getAsJsonObject().getAsJsonObject("Spec").get("Data").getAsString().length())
                .isEqualTo(bytes / 3 * 4));
        assertThat(calls).hasSize(expectedCalls);
    }

    @Test
    void skipsAConfigThatIsRemovedBeforeItsDataIsRead() throws IOException {
        List<String> ids = createConfigs(3, 3);
        AtomicInteger calls = new AtomicInteger();
        beforeCall = _ -> {
            if (calls.incrementAndGet() == 2) {
                manager.state.apply(Mutation.newBuilder().setRemoveObject(ids.get(1))
                        .build());
            }
        };

        assertThat(ids(get(FILTERED_CONFIGS).getAsJsonArray(), "ID")).containsExactly(ids.get(0), ids.get(2));
    }

    @Test
    void readsTheVirtualIpsOnceForEachState() throws IOException {
        assertThat(send("POST", "/networks/create",
                "{\"Name\":\"net\",\"IPAM\":{\"Config\":[{\"Subnet\":\"10.9.0.0/16\"}]}}")
                .status()).isEqualTo(201);
        assertThat(send("POST", "/services/create", """
                {"Name":"web","TaskTemplate":{"ContainerSpec":{"Image":"web:1"},"Networks":[{"Target":"net"}]}}""")
                .status()).isEqualTo(201);
        String network = get("/networks/net").getAsJsonObject().get("Id").getAsString();
        String service = get("/services/web").getAsJsonObject().get("ID").getAsString();

        for (String address : List.of("10.9.0.2", "10.9.0.3")) {
            manager.state.apply(Mutation.newBuilder().setSetVirtualIps(SetVirtualIps.newBuilder().setServiceId(service)
                    .addAddresses(NetworkAddress.newBuilder().setNetworkId(network).setAddress(address))).build());
            List<String> calls = recordCalls();

            assertThat(List.of(get("/services/web"), get("/services").getAsJsonArray().get(0)))
                    .allSatisfy(document -> assertThat(document.getAsJsonObject().get("Endpoint")).hasToString("""
                            {"Spec":{"Mode":"vip"},"VirtualIPs":[{"NetworkID":"%s","Addr":"%s/16"}]}"""
                            .formatted(network, address)));
            assertThat(calls).containsOnlyOnce("ListNetworks");
        }
    }

    @Test
    void numbersAJobsSlotsFromZeroWithoutReadingItsService() throws IOException {
        assertThat(send("POST", "/services/create", """
                {"Name":"job","TaskTemplate":{"ContainerSpec":{"Image":"job:1"}},"Mode":{"ReplicatedJob":{}}}""")
                .status()).isEqualTo(201);
        Service job = manager.state.current().serviceByName("job").orElseThrow();
        manager.state.apply(Mutation.newBuilder().setCreateTask(
                Task.newBuilder().setId("t1").setServiceId(job.getId()).setRevision(job.getRevision()).setSlot(2))
                .build());
        List<String> calls = recordCalls();

        JsonObject task = get("/tasks").getAsJsonArray().get(0).getAsJsonObject();

        assertThat(task.get("Slot").getAsInt()).isEqualTo(1);
        assertThat(task.get("JobIteration")).hasToString("{\"Index\":" + job.getRevision() + "}");
        assertThat(calls).containsExactly("ListTasks");
    }

    @Test
    void aSmallPageWithLargeDocumentsIsSentInParts() throws IOException {
        manager.state.apply(Mutation.newBuilder().setPutObject(network("net")).build());
        createTasks(Task.newBuilder().setServiceId(createService("web"))
                .addAddresses(NetworkAddress.newBuilder().setNetworkId("net").setAddress("10.0.0.2")));
        try (RawHttp client = new RawHttp(unixAddress())) {
            client.send("GET", "/tasks", "", new byte[0]);
            assertThat(client.readHead().status()).isEqualTo(200);

            assertThat(manager.budget.reservedBytes()).isBetween(1L << 20, 10L << 20);
        }
        assertThat(ids(get("/tasks").getAsJsonArray(), "ID")).containsOnlyOnceElementsOf(IDS);
    }

    @Test
    void aListWhoseLaterPageFailsDoesNotLookComplete() throws IOException {
        String service = createService("web");
        createTasks(Task.newBuilder().setServiceId(service).setStatus(TaskStatus.newBuilder().setError(MEGABYTE)));
        try (RawHttp client = new RawHttp(unixAddress())) {
            client.send("GET", "/tasks?filters=%7B%22service%22:%5B%22" + service + "%22%5D%7D", "", new byte[0],
                    "Connection: close");
            RawHttp.Head head = client.readHead();
            assertThat(head.headers()).containsEntry("transfer-encoding", "chunked");

            assertThat(send("DELETE", "/services/web", "").status()).isEqualTo(200);

            assertThatThrownBy(() -> client.readBody(head)).isInstanceOf(IOException.class);
        }
    }
}
