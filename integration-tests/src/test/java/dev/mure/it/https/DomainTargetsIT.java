package dev.mure.it.https;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.it.cluster.CommandWaits;
import dev.mure.it.services.PacedLoad;
import dev.mure.lab.AgentRuntime;
import dev.mure.lab.CliResult;
import dev.mure.lab.ClusterHarness;
import dev.mure.lab.ClusterShape;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Changes the port and the service behind a domain under load. The image {@code redis} never listens. */
@Tag("long")
@Tag("domains")
class DomainTargetsIT {

    private static final int REQUESTS_PER_SECOND = 20;
    private static final int ROLLED_BACK = 11;
    private static final String QUICKLY = " --update-monitor 1s --rollback-monitor 1s --update-order start-first"
            + " --rollback-order start-first ";

    @AutoClose
    private final ClusterHarness cluster = ClusterHarness.start(ClusterShape.of(1, 1), new AgentRuntime.Processes());

    private CliResult mure(String arguments) {
        return cluster.cli().run(arguments.split(" ", -1));
    }

    private String domains() {
        return mure("domain ls --format {{.Service}}:{{.Target}}").succeeded().strip();
    }

    /** Starts the load once the cluster has recorded that the service's task accepts connections. */
    private PacedLoad load(String service) {
        CommandWaits.awaiting(service + " serves").until(() -> PacedLoad.succeeds("a.test", cluster.httpPort())
                && cluster.control().tasks().stream()
                        .anyMatch(view -> view.getTask().getStatus().getContainer().getOpenPortsCount() > 0));
        return new PacedLoad("a.test", cluster.httpPort(), REQUESTS_PER_SECOND);
    }

    @Test
    void aReleaseMustListenOnItsOwnPort() {
        mure("service create --name web --domain a.test:80,tls=off" + QUICKLY + "web:1").succeeded();
        try (PacedLoad load = load("web")) {
            CliResult refusing = mure("service update --image redis:3.0.6 --domain-add a.test:82,tls=off"
                    + " --update-start-deadline 5s --drain-period 5s --stop-grace-period 2s"
                    + " --update-failure-action rollback web");

            assertThat(refusing.exitCode()).as(refusing.toString()).isEqualTo(ROLLED_BACK);
            assertThat(domains()).isEqualTo("web:80");

            mure("service update --image web:2 --domain-add a.test:81,tls=off --update-start-deadline 5m web")
                    .succeeded();
            mure("service rollback web").succeeded();
            assertThat(domains()).isEqualTo("web:80");

            assertThat(load.failed()).isZero();
        }

        mure("service create -d --name deaf --domain b.test:80,tls=off redis:3.0.6").succeeded();
        CommandWaits.awaiting("the closed port is explained")
                .until(() -> mure("explain deaf").out().contains("nothing listens on port 80, the target of b.test"));
        assertThat(mure("service update --label-add a=b --update-monitor 1s deaf").succeeded())
                .contains("nothing listens on port 80");
    }

    @Test
    void aDomainPassesBetweenServices() throws IOException {
        deploy("web");
        try (PacedLoad load = load("shop_web")) {
            deploy("api");
            assertThat(domains()).isEqualTo("shop_api:80");

            mure("stack rollback shop").succeeded();
            assertThat(domains()).isEqualTo("shop_web:80");

            mure("service create -d --name other --domain b.test:81,tls=off" + QUICKLY + "web:2").succeeded();
            mure("domain move a.test:81 other").succeeded();
            mure("stack rm shop").succeeded();

            assertThat(PacedLoad.succeeds("a.test", cluster.httpPort())).isTrue();
            assertThat(load.failed()).isZero();
        }
    }

    @Test
    void aRollbackKeepsAnAllowListUntilThePrintedCommandRemovesIt() throws IOException {
        deploy("web");
        deploy("api");
        mure("service update --domain-add a.test:80,tls=off,allow=192.0.2.0/24 shop_api").succeeded();
        CommandWaits.awaiting("the domain is closed").until(() -> !PacedLoad.succeeds("a.test", cluster.httpPort()));
        String removal = "service update --domain-add a.test:80,tls=off,allow=none shop_web";

        CliResult rollback = mure("stack rollback shop");

        assertThat(rollback.succeeded()).endsWith("Stack shop is rolled back\n");
        assertThat(rollback.err()).containsOnlyOnce("domain a.test keeps allow=192.0.2.0/24").contains(removal);
        assertThat(PacedLoad.succeeds("a.test", cluster.httpPort())).isFalse();
        assertThat(mure(removal + " --plan").toString()).contains("domain a.test loses its protection");
        assertThat(mure(removal).err()).contains("domain a.test loses its protection");
        CommandWaits.awaiting("the domain is open").until(() -> PacedLoad.succeeds("a.test", cluster.httpPort()));
        assertThat(mure("events --since 1h --until 0s").succeeded())
                .containsOnlyOnce("protection.removed=allow=192.0.2.0/24");
    }

    private void deploy(String service) throws IOException {
        Path file = Files.writeString(cluster.directory().resolve("stack.yml"), """
                services:
                  %s:
                    image: web:1
                    deploy: {update_config: {monitor: 1s}}
                    x-mure: {endpoint: {domains: ["a.test:80,tls=off"]}}
                """.formatted(service));
        cluster.cli().run("stack", "deploy", "--detach=false", "--prune", "-c", file.toString(), "shop").succeeded();
    }
}
