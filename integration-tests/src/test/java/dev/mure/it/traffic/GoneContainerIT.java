package dev.mure.it.traffic;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.it.SharedCluster;
import dev.mure.it.docker.HostImages;
import dev.mure.lab.ClusterShape;
import dev.mure.lab.MureCli;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledIfSystemProperty;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests that an agent notices when a real engine removes a container's network under an open connection. */
@DisabledIfSystemProperty(named = "mure.docker", matches = "host", disabledReason = "has an engine on each host")
@Tag("long")
@Tag("networks")
class GoneContainerIT {

    private static final EngineHosts HOSTS = new EngineHosts("a1");
    private static final String ENDLESS_DOWNLOAD = """
            mkdir -p /tmp/cgi-bin
            echo '#!/bin/sh
            echo Content-Type: text/plain; echo; exec cat /dev/zero' >/tmp/cgi-bin/index.cgi
            chmod +x /tmp/cgi-bin/index.cgi
            trap exit TERM; httpd -f -h /tmp & wait""";

    @RegisterExtension
    static final SharedCluster SHARED = SharedCluster.of(ClusterShape.of(1, 1), HOSTS::start, HOSTS::network);

    @Test
    void aDownloadThatOutlastsItsTaskIsReset() throws Exception {
        MureCli mure = SHARED.get().cli();
        HostImages.createWebServer(HOSTS.engine("a1").api());
        mure.run("network", "create", "shop").succeeded();
        mure.run("service", "create", "--name", "web", "--network", "shop", "--publish", "8080:80", "--update-monitor",
                "1s", "httpd:1", "sh", "-c", ENDLESS_DOWNLOAD).succeeded();
        List<String> command = new ArrayList<>(HOSTS.network().host("visitors").launcher());
        command.addAll(List.of("curl", "--silent", "--noproxy", "*", "--max-time", "90",
                "http://" + HOSTS.network().host("a1").address() + ":8080"));
        Process curl = new ProcessBuilder(command).start();
        try {
            assertThat(curl.getInputStream().read()).isZero();
            mure.run("service", "update", "--force", "web").succeeded();
            curl.getInputStream().transferTo(OutputStream.nullOutputStream());
            assertThat(curl.waitFor()).as("curl's code for a reset").isEqualTo(56);
        } finally {
            curl.destroy();
        }
    }
}
