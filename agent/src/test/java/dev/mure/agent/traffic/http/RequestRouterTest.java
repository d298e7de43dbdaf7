package dev.mure.agent.traffic.http;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.agent.routes.RouteTable;
import dev.mure.agent.traffic.http.RequestRouter.Routing;
import dev.mure.v1.Domain;
import dev.mure.v1.HostRoute;
import dev.mure.v1.HttpChallenge;
import dev.mure.v1.Mesh;
import dev.mure.v1.Route;
import io.netty.handler.codec.http.DefaultHttpRequest;
import io.netty.handler.codec.http.FullHttpResponse;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpVersion;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests where requests go, and what their tasks are told about the client. */
class RequestRouterTest {
    private static final InetSocketAddress CLIENT = new InetSocketAddress(InetAddress.ofLiteral("192.0.2.7"), 4711);
    private static final InetSocketAddress PROXY = new InetSocketAddress(InetAddress.ofLiteral("10.1.2.3"), 4711);
    private static final HostTable HOSTS = HostTable.of(new RouteTable(Map.of(
            "shop", route("shop", domain("shop.test", ""), domain("*.shop.test", ""),
                    domain("www.test", "").setRedirect("shop.test"), domain("plain.test", "").setTls(Domain.Tls.OFF)),
            "api", route("api", domain("shop.test", "/api"), domain("only.test", "/api")),
            "v2", route("v2", domain("shop.test", "/api/v2")),
            "host", Route.newBuilder().setHost(HostRoute.newBuilder().setName("shop.test")
                    .addChallenges(HttpChallenge.newBuilder().setToken("token").setResponse("proof"))
                    .addTrustedProxies("10.0.0.0/8").addTrustedProxies("2001:db8::1")).build()),
            Set.of(), Mesh.getDefaultInstance()));

    private final RequestRouter router = new RequestRouter(8443);

    private static Domain.Builder domain(String name, String path) {
        return Domain.newBuilder().setName(name).setPath(path).setTarget(80).setTls(Domain.Tls.AUTO);
    }

    private static Route route(String service, Domain.Builder... domains) {
        return Route.newBuilder().setServiceId(service)
                .addAllDomains(Arrays.stream(domains).map(Domain.Builder::build).toList()).build();
    }

    private static HttpRequest request(String host, String uri) {
        HttpRequest request = new DefaultHttpRequest(HttpVersion.HTTP_1_1, HttpMethod.GET, uri);
        request.headers().set("Host", host);
        return request;
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            true  | shop.test           | /                    | shop /
            true  | SHOP.test.:443      | /apix                | shop /apix
            true  | shop.test           | /api                 | api /api
            true  | shop.test           | /api?x=/v2           | api /api?x=/v2
            true  | shop.test           | /api/v2/users        | v2 /api/v2/users
            true  | shop.test           | //%61pi;a=b//v2      | v2 //%61pi;a=b//v2
            true  | shop.test           | /api%2Fv2            | v2 /api%2Fv2
            true  | shop.test           | /x/../api            | 400
            true  | shop.test           | /x/%2e%2E;/api       | 400
            true  | a.shop.test         | /x/../%zz%           | shop /x/../%zz%
            true  | a.shop.test         | /Ã©                  | shop /%C3%A9
            true  | a.b.shop.test       | /                    | 404
            true  | only.test           | /                    | 404
            true  | [::1]:443           | /                    | 404
            true  | other.test          | https://shop.test?a  | shop /?a
            true  | shop.test:1@evil    | /                    | 400
            true  | shop.test/evil      | /                    | 400
            true  | shop.test           | api                  | 400
            true  | shop.test           | /api#x               | 400
            false | shop.test           | /api?a=b             | 308 https://shop.test/api?a=b
            false | shop.test:8080      | /                    | 308 https://shop.test:8443/
            false | www.test            | /a                   | 308 https://shop.test/a
            true  | www.test:9443       | /a                   | 308 https://shop.test:9443/a
            false | plain.test          | /                    | shop /
            false | shop.test           | /.well-known/acme-challenge/token | 200 proof
            false | plain.test          | /.well-known/acme-challenge/token | shop /.well-known/acme-challenge/token
            """)
    void routesByHostAndLongestPrefix(boolean tls, String host, String uri, String expected) {
        assertThat(describe(router.route(request(host, uri), HOSTS, CLIENT, tls))).isEqualTo(expected);
    }

    private static String describe(Routing routing) {
        return switch (routing) {
            case Routing.Forward forward -> forward.site().route().getServiceId() + ' ' + forward.target().uri();
            case Routing.Respond(FullHttpResponse response) -> (response.status().code() + " "
                    + response.headers().get("Location",
                            response.status().code() == 200 ? response.content().toString(UTF_8) : ""))
                    .strip();
        };
    }

    @Test
    void replacesTheForwardingHeadersOfAClient() {
        assertThat(forwardedHeaders(CLIENT, true)).containsExactlyInAnyOrder("host: shop.test", "content-length: 0",
                "x-forwarded-for: 192.0.2.7", "x-forwarded-proto: https", "x-forwarded-host: shop.test",
                "x-real-ip: 192.0.2.7");
    }

    /** The proxy has terminated TLS, so a redirect would loop. */
    @Test
    void extendsTheForwardingHeadersOfATrustedProxy() {
        assertThat(forwardedHeaders(PROXY, false)).contains("x-forwarded-for: 198.51.100.1, 10.1.2.3",
                "x-forwarded-proto: https", "forwarded: for=198.51.100.1");
    }

    private List<String> forwardedHeaders(InetSocketAddress peer, boolean tls) {
        HttpRequest request = request("shop.test", "/");
        request.headers().add("X-Forwarded-For", "198.51.100.1").add("X_Forwarded_For", "198.51.100.1")
                .add("Forwarded", "for=198.51.100.1").add("X-Forwarded-Proto", "https").add("Content-Length", "0")
                .add("Connection", "X-Hop, Content-Length, Host").add("X-Hop", "1").add("Upgrade", "h2c");
        Routing.Forward forward = (Routing.Forward) router.route(request, HOSTS, peer, tls);

        ProxyHeaders.prepareRequest(request.headers(), forward, peer.getAddress().getHostAddress());

        return request.headers().entries().stream()
                .map(field -> field.getKey().toLowerCase(Locale.ROOT) + ": " + field.getValue()).toList();
    }
}
