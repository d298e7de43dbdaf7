package dev.mure.agent.dockerapi;

import static dev.mure.agent.dockerapi.ProxyFixture.filters;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import com.google.gson.JsonParser;
import dev.mure.agent.dockerapi.EngineNetworks.EngineNetwork;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.io.IOException;
import java.nio.file.Path;
import java.time.ZonedDateTime;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class NetworkPrunerTest {

    private static final ZonedDateTime NOW = ZonedDateTime.parse("2026-01-03T01:00:00+01:00");
    private static final String UNUSED = """
            [{'Name':'kept','Id':'1','Created':'2026-01-01T00:00:00Z','Labels':{'keep':'yes'}},
             {'Name':'old','Id':'2','Created':'2026-01-01T00:00:00.5Z','Labels':{'team':'a'}},
             {'Name':'new','Id':'3','Created':'2026-01-02T23:30:00Z','Labels':null},
             {'Name':'config','Id':'4','Created':'2026-01-01T00:00:00Z','ConfigOnly':true},
             {'Name':'shop','Id':'5','Created':'2026-01-01T00:00:00Z','Labels':{'mure.network':'s1d'}}]""";

    private static List<String> select(String filters) throws ApiException {
        EngineNetworks unused =
                EngineNetworks.of(ProxyResponse.json(HttpResponseStatus.OK, JsonParser.parseString(UNUSED)));
        return NetworkPruner.select(unused, FilterParameter.of(ProxyRequest.get("/" + filters(filters))), NOW).stream()
                .map(EngineNetwork::name).toList();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            {'label!':{'keep':true}}                                | old new
            {'label!':['keep=yes']}                                 | old new
            {'label!':['keep=no']}                                  | kept old new
            {'label!':['keep','team']}                              | kept old new
            {'label!':['keep'],'label':['team=a']}                  | old
            {'label!':['keep'],'until':['1h']}                      | old
            {'label!':['keep'],'until':['10m']}                     | old new
            {'label!':['keep'],'until':['2026-01-02']}              | old
            {'label!':['keep'],'until':['2026-01-03T00:15']}        | old
            {'label!':['keep'],'until':['2026-01-03T00:15:00.25Z']} | old new
            {'label!':['keep'],'until':['1767300000']}              | old
            """)
    void selectsLikeDockerButSkipsOverlayNetworks(String filters, String removed) throws ApiException {
        assertThat(select(filters)).containsExactly(removed.split(" "));
    }

    @ParameterizedTest
    @ValueSource(strings = {"{'label!':['a'],'name':['a']}", "{'label!':['a'],'until':['soon']}",
        "{'label!':['a'],'until':['1h','2h']}", "{'label!':1}", "[]"})
    void rejectsInvalidFilters(String filters) {
        assertThatExceptionOfType(ApiException.class).isThrownBy(() -> select(filters))
                .satisfies(error -> assertThat(error.response().status().code()).isEqualTo(400));
    }

    @Test
    void deletesNeitherProtectedNetworksNorBridges(@TempDir Path directory) throws IOException {
        try (ProxyFixture node = new ProxyFixture(directory, ProxyFixture.NO_TIMEOUTS)) {
            node.engine.on("GET /networks", 200, UNUSED).on("DELETE /networks/2", 204, "")
                    .on("DELETE /networks/3", 403, "{}").on("POST /networks/prune", 200, "{}");
            assertThat(node.call("POST /networks/prune" + filters("{'label!':{'keep':true}}")))
                    .contains("{'NetworksDeleted':['old']}");
            assertThat(node.call("POST /networks/prune" + filters("{'until':['1h']}"))).endsWith("{}");
            assertThat(node.engine.requests()).filteredOn(request -> !request.startsWith("GET")).containsExactly(
                    "DELETE /networks/2", "DELETE /networks/3",
                    "POST /networks/prune?filters={\"until\":{\"1h\":true},\"label!\":{\"mure.network\":true}}");
        }
    }
}
