package dev.mure.manager.api.http;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonElement;
import com.google.gson.JsonParser;
import dev.mure.manager.NodeMutations;
import dev.mure.v1.Mutation;
import dev.mure.v1.OpenSession;
import dev.mure.v1.PutNode;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the virtual IP that the Docker API shows for a service that only publishes a port. */
class DockerIngressTest extends HttpServerFixture {

    private static final String WEB = """
            {"Name":"web","TaskTemplate":{"ContainerSpec":{"Image":"web:1"}},
             "EndpointSpec":{"Ports":[{"TargetPort":80,"PublishedPort":8080}]}}""";

    private JsonElement call(String method, String path, String body) throws IOException {
        try (RawHttp client = new RawHttp(unixAddress())) {
            client.send(method, path, body.isEmpty() ? "" : "application/json", utf8(body));
            RawHttp.Head head = client.readHead();
            RawHttp.FullResponse response =
                    new RawHttp.FullResponse(head.status(), head.headers(), client.readBody(head));
            assertThat(response.status()).as(response.text()).isBetween(200, 201);
            return JsonParser.parseString(response.text());
        }
    }

    /** Clients fail on the whole response if an address does not parse, so a host name is not shown. */
    @ParameterizedTest
    @CsvSource({"10.0.0.7:7373,10.0.0.7/32", "[fd00::7]:7373,fd00:0:0:0:0:0:0:7/128", "node7:7373,''"})
    void showsANodeAddressAsTheVirtualIp(String trafficAddress, String expectedAddress) throws IOException {
        manager.state.apply(Mutation.newBuilder().setPutNode(PutNode.newBuilder().setId("n7").setName("n7")).build(),
                Mutation.newBuilder().setOpenSession(OpenSession.newBuilder().setNodeId("n7").setSessionId("s7")
                        .setDescription(NodeMutations.agent().setTrafficAddress(trafficAddress))).build());
        call("POST", "/services/create", WEB);

        for (JsonElement service : List.of(call("GET", "/services/web", ""),
                call("GET", "/services", "").getAsJsonArray().get(0))) {
            assertThat(String.valueOf(service.getAsJsonObject().getAsJsonObject("Endpoint").get("VirtualIPs")))
                    .isEqualTo(expectedAddress.isEmpty()
                            ? "null"
                            : "[{\"NetworkID\":\"ingress\",\"Addr\":\"" + expectedAddress + "\"}]");
        }
    }
}
