package dev.mure.manager.api.http;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import java.io.IOException;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests that list filters and network options have Docker's semantics. */
class DockerFiltersTest extends HttpServerFixture {

    @Test
    void networksAreFilteredByRegularExpressions() throws IOException {
        create("networks", "{'Name':'proxy','Labels':{'tier':'edge'}}");
        create("networks", "{'Name':'proxy-old','Labels':{'tier':''}}");

        assertThat(names("networks", "{'name':['^proxy$']}")).isEqualTo("proxy");
        assertThat(names("networks", "{'name':['oxy']}")).isEqualTo("proxy proxy-old");
        assertThat(names("networks", "{'name':['(','old$']}")).isEqualTo("proxy-old");
        assertThat(names("networks", "{'id':['^[a-z0-9]+$'],'label':['tier=']}")).isEqualTo("proxy-old");
        assertThat(names("networks", "{'dangling':['false'],'type':['custom']}")).isEmpty();
    }

    @Test
    void secretsMatchAnyOfNameAndIdAndAllLabels() throws IOException {
        create("secrets", "{'Name':'Alpha','Data':'eA==','Labels':{'team':'a'}}");
        create("secrets", "{'Name':'beta','Data':'eA=='}");

        assertThat(names("secrets", "{'name':['al'],'names':['beta']}")).isEqualTo("Alpha beta");
        assertThat(names("secrets", "{'names':['bet']}")).isEmpty();
        assertThat(names("secrets", "{'name':['al','be'],'label':['team=']}")).isEqualTo("Alpha");
    }

    @Test
    void aServiceLabelWithoutAValueMatchesAnyValue() throws IOException {
        create("services", "{'Name':'web','Labels':{'team':'a='},'TaskTemplate':{'ContainerSpec':{'Image':'web:1'}}}");

        assertThat(names("services", "{'label':['team=']}")).isEqualTo("web");
        assertThat(names("services", "{'label':['team=a=']}")).isEqualTo("web");
        assertThat(names("services", "{'label':['team=a']}")).isEmpty();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', value = {
        "nodes    | {'role':['boss']}       | Invalid role filter",
        "nodes    | {'membership':['x']}    | Invalid membership filter",
        "networks | {'type':['x']}          | invalid filter",
        "networks | {'name':['((a{999}){999}){999}']} | too large",
        "networks | {'dangling':['yes']}    | invalid value for filter",
        "networks | {'dangling':['0','1']}  | more than one value"})
    void rejectsAnInvalidFilterValue(String list, String filters, String message) throws IOException {
        RawHttp.FullResponse response = list(list, filters);

        assertThat(response.status()).isEqualTo(400);
        assertThat(response.text()).contains(message);
    }

    @Test
    void warnsOfEachIgnoredNetworkOption() throws IOException {
        assertThat(create("networks", "{'Name':'n','EnableIPv6':true,'IPAM':{'Config':[{'Subnet':'10.9.0.0/16',"
                + "'IPRange':'10.9.5.0/24','AuxiliaryAddresses':{'a':'10.9.0.2'}},{'Subnet':'fd00::/64'}]}}"))
                .contains("EnableIPv6", "IPRange", "AuxiliaryAddresses", "fd00::/64");
        assertThat(create("networks", "{'Name':'v6','EnableIPv4':false,'IPAM':{'Options':{'a':'b'}}}"))
                .contains("EnableIPv4=false is ignored", "IPAM.Options are ignored");
        assertThat(create("networks", "{'Name':'v4','EnableIPv4':true,'IPAM':{'Options':{}}}"))
                .doesNotContain("ignored");
        assertThat(post("networks", "{'Name':'ing','Ingress':true}").status()).isEqualTo(409);
    }

    private String create(String kind, String json) throws IOException {
        RawHttp.FullResponse response = post(kind, json);
        assertThat(response.status()).as(response.text()).isEqualTo(201);
        return response.text();
    }

    private RawHttp.FullResponse post(String kind, String json) throws IOException {
        try (RawHttp client = new RawHttp(unixAddress())) {
            return client.post("/" + kind + "/create", "application/json", utf8(json.replace('\'', '"')));
        }
    }

    private RawHttp.FullResponse list(String kind, String filters) throws IOException {
        try (RawHttp client = new RawHttp(unixAddress())) {
            return client.get(
                    "/" + kind + "?filters=" + URLEncoder.encode(filters.replace('\'', '"'), StandardCharsets.UTF_8));
        }
    }

    private String names(String kind, String filters) throws IOException {
        return JsonParser.parseString(list(kind, filters).text()).getAsJsonArray().asList().stream()
                .map(element -> (JsonObject) element)
                .map(object -> (object.has("Spec") ? object.getAsJsonObject("Spec") : object).get("Name").getAsString())
                .sorted()
                .collect(Collectors.joining(" "));
    }
}
