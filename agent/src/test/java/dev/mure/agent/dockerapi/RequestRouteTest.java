package dev.mure.agent.dockerapi;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.handler.codec.http.HttpMethod;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RequestRouteTest {

    @ParameterizedTest
    @CsvSource(delimiter = ' ', textBlock = """
            GET /v1.41/services SWARM
            POST /services/create SERVICE_WRITE
            GET /v1.50/tasks?filters=x SWARM
            GET /nodes/n1 SWARM
            POST /v1.41/swarm/init MEMBERSHIP
            POST /swarm/leave?force=1 MEMBERSHIP
            POST /swarm/unlock SWARM
            DELETE /v1.41/secrets/s SWARM
            GET /configs SWARM
            GET /v1.41/containers/json CONTAINER_LIST
            GET /v1.41/containers/c/json CONTAINER_INSPECT
            GET /v1.41/containers//c/json CONTAINER_INSPECT
            POST /v1.41/containers/create?name=a CONTAINER_CREATE
            POST /v1.41/containers/c/attach ENGINE
            POST /session ENGINE
            GET /system/df ENGINE
            GET /whatever/comes ENGINE
            GET / ENGINE
            GET // ENGINE
            PRI * ENGINE
            HEAD /_ping PING
            GET /version VERSION
            GET /v1.41/info INFO
            GET /events?since=1 EVENTS
            GET /v1.41/networks NETWORK_LIST
            GET /v1.41/networks/ NETWORK_LIST
            GET /v1.41/networks/shop NETWORK_INSPECT
            GET /v1.41/networks/create NETWORK_INSPECT
            DELETE /v1.41/networks/shop NETWORK_REMOVE
            POST /v1.41/networks/create NETWORK_CREATE
            POST /v1.41/networks/prune NETWORK_PRUNE
            POST /v1.41/networks/shop/connect NETWORK_CONNECT
            POST /v1.41/networks/shop/disconnect NETWORK_DISCONNECT
            """)
    void selectsTheRouteByMethodAndPath(String method, String uri, RequestRoute route) {
        assertThat(RequestRoute.of(ProxyRequest.of(HttpMethod.valueOf(method), uri))).isEqualTo(route);
    }

    @Test
    void rewritingARequestPreservesTheRestOfItsUri() {
        ProxyRequest request = ProxyRequest.get("/v1.41/networks/a%20b?x=1&filters=%7B%7D");
        assertThat(request.segments()).containsExactly("networks", "a b");
        assertThat(request.query("filters")).contains("{}");
        assertThat(request.withQuery("filters", "{\"a\":1}").uri())
                .isEqualTo("/v1.41/networks/a%20b?x=1&filters=%7B%22a%22%3A1%7D");
        assertThat(request.withPath("networks", "i d").uri()).isEqualTo("/v1.41/networks/i%20d?x=1&filters=%7B%7D");
    }
}
