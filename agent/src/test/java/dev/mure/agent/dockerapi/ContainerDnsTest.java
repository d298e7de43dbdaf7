package dev.mure.agent.dockerapi;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import dev.mure.agent.dockerapi.EngineNetworks.EngineNetwork;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ContainerDnsTest {

    private static final EngineNetworks ENGINE = new EngineNetworks(Stream.of(
            "{Name: shop, Id: a, Labels: {'mure.network': x}, IPAM: {Config: [{Gateway: '10.64.16.1'}]}}",
            "{Name: local, Id: b, IPAM: {Config: [{Gateway: '172.18.0.1'}]}}")
            .map(network -> new EngineNetwork(json(network))).toList());

    private static JsonObject json(String lenient) {
        return JsonParser.parseString(lenient).getAsJsonObject();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '~', value = {
        "{HostConfig: {NetworkMode: shop, Dns: null}}"
                + "| {NetworkMode: shop, Dns: ['10.64.16.1', '192.0.2.1'], DnsOptions: ['attempts:2']}",
        "{HostConfig: {NetworkMode: local, DnsOptions: [rotate]}, NetworkingConfig: {EndpointsConfig: {shop: {}}}}"
                + "| {NetworkMode: local, Dns: ['10.64.16.1', '192.0.2.1'], DnsOptions: [rotate]}",
        "{NetworkingConfig: {EndpointsConfig: {shop: {}}}}"
                + "| {Dns: ['10.64.16.1', '192.0.2.1'], DnsOptions: ['attempts:2']}",
        "{HostConfig: {NetworkMode: shop, Dns: ['192.0.2.9']}} | {NetworkMode: shop, Dns: ['192.0.2.9']}",
        "{HostConfig: {NetworkMode: local}} | {NetworkMode: local}",
        "{HostConfig: {NetworkMode: host}} | {NetworkMode: host}"})
    void injectsDnsOnlyIntoOverlayContainersWithoutNameServers(String request, String expectedHostConfig) {
        JsonObject container = json(request);

        if (ContainerDns.isCandidate(container)) {
            ContainerDns.inject(container, ENGINE, () -> List.of("192.0.2.1"));
        }

        assertThat(container.get("HostConfig")).isEqualTo(json(expectedHostConfig));
    }

    @Test
    void inspectHidesTheInjectedDnsSettings() {
        JsonObject container =
                json("{HostConfig: {NetworkMode: shop, Dns: [], DnsOptions: [], Memory: 9007199254740993}}");
        String sent = container.toString();
        ContainerDns.inject(container, ENGINE, List::of);
        String customDns = json("{HostConfig: {Dns: ['192.0.2.9'], DnsOptions: ['attempts:2']}}").toString();

        assertThat(ContainerDns.hide(container.toString(), ENGINE)).isEqualToIgnoringNewLines(sent);
        assertThat(ContainerDns.hide(customDns, ENGINE)).isEqualTo(customDns);
    }
}
