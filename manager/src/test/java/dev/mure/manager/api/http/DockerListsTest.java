package dev.mure.manager.api.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.gson.JsonArray;
import dev.mure.v1.Label;
import dev.mure.v1.Mutation;
import dev.mure.v1.NamedObject;
import dev.mure.v1.NetworkAddress;
import dev.mure.v1.PutNode;
import dev.mure.v1.Task;
import dev.mure.v1.TaskStatus;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests Docker's lists above the size of a message. */
class DockerListsTest extends HttpServerFixture {

    private static final String MEGABYTE = "x".repeat(1 << 20);
    private static final Label LARGE_LABEL = Label.newBuilder().setKey("large").setValue(MEGABYTE).build();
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
