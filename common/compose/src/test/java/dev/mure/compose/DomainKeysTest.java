package dev.mure.compose;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.mure.spec.SpecDefaults;
import dev.mure.spec.domain.DomainText;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.StackSpec;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests domains, share stages and health probes in compose files. */
class DomainKeysTest {

    private final Path directory;

    DomainKeysTest(@TempDir Path directory) {
        this.directory = directory;
    }

    /** Reads a stack, and completes its specs as managers do. */
    private StackSpec stored(String yaml) {
        StackSpec.Builder stack = SampleStack.fromStdin(yaml, directory, Map.of("PEM", "x")).stack("shop").toBuilder();
        stack.getServicesBuilderList().forEach(service -> service.setSpec(SpecDefaults.complete(service.getSpec())));
        return stack.build();
    }

    @Test
    void resolvesSecretsAndExportsWithoutDefaults() {
        StackSpec stack = stored("""
                services:
                  web:
                    image: web
                    deploy:
                      labels: {mure.domain.1: "d.test:83"}
                    x-mure:
                      endpoint:
                        drain_period: 0s
                        domains:
                          - {name: B.test, target: 81, certificate: pem, basic_auth: users, timeout: 5m}
                          - a.test/api:80,tls=off,basic-auth=undeclared
                      update: {shares: [10%, 50%], canary_wait: 10m}
                      task: {container: {health: {probe: {}}}}
                secrets:
                  pem: {environment: PEM}
                  users: {external: true, name: all-users}
                """);
        ServiceSpec spec = stack.getServices(0).getSpec();
        assertThat(spec.getEndpoint().getDomainsList()).map(DomainText::format).containsExactly(
                "a.test/api:80,tls=off,basic-auth=undeclared",
                "b.test:81,certificate=shop_pem,basic-auth=all-users,timeout=5m0s", "d.test:83");

        String exported = ComposeWriter.write(stack);

        assertThat(exported).isEqualTo("""
                services:
                  web:
                    image: web
                    deploy:
                      labels:
                        mure.domain.1: d.test:83
                    x-mure:
                      task:
                        container:
                          health:
                            probe:
                              port: 80
                      update:
                        canary_wait: 10m0s
                        shares:
                          - 10%
                          - 50%
                      endpoint:
                        drain_period: 0s
                        domains:
                          - name: a.test
                            path: /api
                            target: 80
                            tls: "off"
                            basic_auth: undeclared
                          - name: b.test
                            target: 81
                            certificate: pem
                            basic_auth: all-users
                            timeout: 5m0s
                secrets:
                  undeclared:
                    external: true
                  pem:
                    external: true
                    name: shop_pem
                  all-users:
                    external: true
                """);
        assertThat(stored(exported).getServices(0).getSpec()).isEqualTo(spec);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            {name: "*.a.test", target: 80}      | domain "*.a.test": a wildcard certificate cannot be ordered automatically: add tls=internal
            {name: a.test, path: x, target: 80} | domain "a.testx": the path must start with a slash
            {name: a.test}                      | domain "a.test": give target
            {name: a.test, port: 80}            | unknown key
            {name: a.test, target: 80, tls: on} | invalid value "on"
            a.test                              | invalid value "a.test": expected NAME[/PATH]:PORT
            OK.test:81                          | domain "OK.test": is given twice
            db.test:80                          | domain db.test is already in use by service shop_db
            """)
    void reportsAnErrorAtTheLineOfItsDomain(String entry, String message) {
        assertThatThrownBy(() -> stored("""
                services:
                  db: {image: db, x-mure: {endpoint: {domains: [db.test:80]}}}
                  web:
                    image: web
                    x-mure:
                      endpoint:
                        domains:
                          - {name: ok.test, target: 80}
                          - %s
                          - last.test:80
                """.formatted(entry))).hasMessageStartingWith("standard input:9: services.web.x-mure.endpoint.domains")
                .hasMessageContaining(message);
    }

    @Test
    void readsProxyOptionsAsKeysAsTextAndAsALabel() {
        StackSpec stack = stored("""
                services:
                  web:
                    image: web
                    deploy:
                      labels: {mure.domain.1: 'c.test/a:80,allow=::1,compress,strip-path,"header=Vary: A, B"'}
                    x-mure:
                      endpoint:
                        domains:
                          - {name: a.test, path: /a, target: 80, allow: ["::1"], compress: true, strip_path: true,
                             header: ["Vary: A, B"]}
                          - 'b.test/a:80,allow=::1,compress,strip-path,"header=Vary: A, B"'
                """);

        assertThat(stack.getServices(0).getSpec().getEndpoint().getDomainsList()).map(DomainText::format).hasSize(3)
                .allMatch(text -> text.endsWith(".test/a:80,allow=::1,compress,strip-path,\"header=Vary: A, B\""));
        assertThat(stored(ComposeWriter.write(stack))).isEqualTo(stack);
    }
}
