package dev.mure.agent.dockerapi;

import static dev.mure.agent.dockerapi.ProxyFixture.filters;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class VolumePrunerTest {

    private static final String UNMOUNTED = """
            {'Volumes':[{'Name':'db','Driver':'local','Labels':null,'Options':null},
             {'Name':'old','Driver':'local','Labels':{'team':'a'},'Options':{}},
             {'Name':'0f','Driver':'local','Labels':{'com.docker.volume.anonymous':''}},
             {'Name':'mure-mirror-1','Driver':'local','Labels':{'dev.mure.mirror.node':'n1'}},
             {'Name':'nfs','Driver':'local','Options':{'type':'nfs'}},
             {'Name':'plugin','Driver':'ceph'}]}""";

    private ProxyFixture node;

    @BeforeEach
    void start(@TempDir Path directory) throws IOException {
        node = new ProxyFixture(directory, ProxyFixture.NO_TIMEOUTS);
        node.usedVolumes = names -> names.stream().filter("db"::equals).toList();
        node.engine.on("GET /v1.41/volumes", 200, UNMOUNTED).on("GET /v1.42/volumes", 200, UNMOUNTED)
                .on("DELETE /volumes/old", 204, "")
                .on("DELETE /volumes/0f", 204, "").on("GET /system/df", 200, """
                        {'Volumes':[{'Name':'old','UsageData':{'Size':7}},{'Name':'db','UsageData':{'Size':100}},
                         {'Name':'0f','UsageData':{'Size':-1}}]}""");
    }

    @AfterEach
    void stop() throws IOException {
        node.close();
    }

    private List<String> writes() {
        return node.engine.requests().stream().filter(request -> !request.startsWith("GET")).toList();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            1.41 | {}                                   | old 0f
            1.42 | {}                                   | 0f
            1.42 | {'all':['true']}                     | old 0f
            1.42 | {'all':['true'],'label':['team=a']}  | old
            1.41 | {'label!':['team']}                  | 0f
            """)
    void selectsLikeDockerButSparesTheVolumesOfServices(String version, String filters, String removed)
            throws IOException {
        assertThat(node.call("POST /v" + version + "/volumes/prune" + filters(filters))).contains("200 OK");
        assertThat(writes()).map(request -> request.replace("DELETE /volumes/", ""))
                .containsExactly(removed.split(" "));
    }

    @Test
    void reportsOnlyWhatTheEngineHasRemoved() throws IOException {
        node.engine.on("DELETE /volumes/0f", 409, "{}");

        assertThat(node.call("POST /v1.41/volumes/prune")).contains("{'VolumesDeleted':['old'],'SpaceReclaimed':7}");
    }

    @Test
    void removesNothingWithoutAManager() throws IOException {
        node.usedVolumes = _ -> {
            throw new IOException("no manager is known");
        };

        assertThat(node.call("POST /v1.41/volumes/prune")).contains("503", "no volume was removed");
        assertThat(writes()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"{'until':['1h']}", "{'all':['maybe']}"})
    void rejectsInvalidFilters(String filters) throws IOException {
        assertThat(node.call("POST /v1.42/volumes/prune" + filters(filters))).contains("400", "invalid filter");
        assertThat(writes()).isEmpty();
    }
}
