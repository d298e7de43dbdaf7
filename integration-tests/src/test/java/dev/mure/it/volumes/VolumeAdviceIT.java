package dev.mure.it.volumes;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.it.SharedCluster;
import dev.mure.it.cluster.CommandWaits;
import dev.mure.it.docker.HostImages;
import dev.mure.lab.ClusterShape;
import dev.mure.lab.MureCli;
import dev.mure.v1.ExplainRequest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.attribute.FileTime;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledIfSystemProperty;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Types the advice for volumes that two engines have, and checks which data the services then see. */
@DisabledIfSystemProperty(named = "mure.docker", matches = "host", disabledReason = "needs two engines")
@Tag("long")
@Tag("volumes")
class VolumeAdviceIT {

    @RegisterExtension
    static final SharedCluster SHARED = SharedCluster.ofEngines(ClusterShape.of(1, 2));

    private final MureCli mure = SHARED.get().cli();

    @BeforeAll
    static void createImages() {
        SHARED.engines().forEach(engine -> HostImages.createWebServer(engine.api()));
    }

    private static String docker(String node) {
        return "docker -H unix://" + SHARED.engine(node).socket() + ' ';
    }

    private void createVolume(String node, String volume, String content) throws IOException {
        mure.type(docker(node) + "volume create " + volume).succeeded();
        Files.writeString(SHARED.engine(node).volumePath(volume).resolve("file"), content);
    }

    private static String create(String service, String volume, String flags) {
        return "service create --name " + service + " --no-resolve-image --update-monitor 1s --mount source=" + volume
                + ",target=/data " + flags + " httpd:1";
    }

    /** Types the command that keeps the node's copy. */
    private void keep(String service, String node) {
        String explanation = mure.run("explain", service).out();
        Matcher choice = Pattern.compile("on " + node + ": .*iB, changed .*\\n +to keep it: (.*)").matcher(explanation);
        assertThat(choice.find()).as(explanation).isTrue();
        mure.type(choice.group(1)).succeeded();
    }

    private void awaitContent(String service, String content) {
        CommandWaits.awaiting(service + " sees the data").untilAsserted(
                () -> assertThat(mure.run("exec", service, "cat", "/data/file").out()).isEqualTo(content));
    }

    @Test
    void dockersClientStartsNoServiceEmptyUnlessThatIsIntended() throws IOException {
        String docker = "docker -H \"$MURE_HOST\" ";
        createVolume("a1", "ledger", "real");
        assertThat(mure.type(docker + create("books", "ledger", "-d --constraint node.hostname==a2")).err())
                .contains("would start without the data that volume ledger has on a1");

        MureCli file = mure.withInput("""
                version: "3.8"
                services: {mail: {image: "httpd:1", volumes: ["inbox:/data"], networks: [host]}}
                networks: {host: {external: true}}
                volumes: {inbox: {external: true}}
                """);
        String deploy = "stack deploy --resolve-image never -c - office";
        assertThat(file.type(docker + deploy).err()).contains("external volume inbox", "'docker volume create inbox'");
        assertThat(file.type("mure " + deploy).err()).contains("external volume inbox");
        createVolume("a1", "inbox", "real");
        file.type(docker + deploy).succeeded();
        awaitContent("office_mail", "real");

        String replace =
                docker + "service update -d --no-resolve-image --mount-add source=outbox,target=/data office_mail";
        assertThat(mure.type(replace).err()).contains("empty volume outbox at /data in place of inbox");
        mure.type("mure service scale office_mail=0 && " + replace).succeeded();
        mure.type("mure stack rm office").succeeded();
    }

    @Test
    void aServiceThatStartedOnAStaleCopyGetsTheRealData() throws IOException {
        createVolume("a2", "dbdata", "stale");
        Files.setLastModifiedTime(SHARED.engine("a2").volumePath("dbdata").resolve("file"), FileTime.fromMillis(1_000));
        createVolume("a1", "dbdata", "real");
        assertThat(mure.type("mure " + create("db", "dbdata", "--constraint node.hostname==a2")).err())
                .contains("volume dbdata has data on a1, but the constraints of db exclude that node");

        String constrain =
                "mure service update -d --constraint-rm node.hostname==a2 --constraint-add node.hostname==a1 db";
        assertThat(mure.run("explain", "db").out()).contains("volume dbdata started without its data on a1", constrain);
        mure.type(constrain).succeeded();
        assertThat(mure.run("volume", "move", "--plan", "dbdata", "a1").succeeded())
                .contains("Displaces: dbdata on a1");
        keep("db", "a1");

        awaitContent("db", "real");
    }

    @Test
    void dockersClientIsRefusedBesideAWriterButNotBesideAReader() throws IOException {
        createVolume("a1", "pages", "stale");
        Files.setLastModifiedTime(SHARED.engine("a1").volumePath("pages").resolve("file"), FileTime.fromMillis(1_000));
        createVolume("a2", "pages", "real");
        String run = docker("a2") + "run -d --network none --name ";
        mure.type(run + "reader -v pages:/data:ro httpd:2 && " + run + "writer -v pages:/data httpd:2").succeeded();
        String create = "docker -H \"$MURE_HOST\" " + create("wiki", "pages", "-d");

        assertThat(mure.type(create).err()).contains("run 'docker stop writer' on a2 first");
        mure.type(docker("a2") + "kill writer").succeeded();
        assertThat(mure.type(create).err()).contains("volume pages exists on a2", "it also exists on a1");

        awaitContent("wiki", "real");
    }

    /** The service that has to stop ignores its stop signal. */
    @Test
    void aSplitVolumeIsUnitedBesideOtherData() throws IOException {
        mure.type("mure " + create("app", "files", "--share-volumes --constraint node.hostname==a1")).succeeded();
        Files.writeString(SHARED.engine("a1").volumePath("files").resolve("file"), "real");
        mure.type("mure "
                + create("cron", "files", "-d --constraint node.hostname==a2 --mount source=spool,target=/spool"
                        + " --share-volumes --stop-signal WINCH --stop-grace-period 5s")
                + " && mure volume release files").succeeded();
        CommandWaits.awaiting("the split is noted").untilAsserted(
                () -> assertThat(mure.run("explain", "cron").out()).contains("volume files is not shared"));

        assertThat(SHARED.get().control().control().explain(ExplainRequest.newBuilder().setSkipMeasuring(true).build())
                .toString()).contains("files (not measured)");
        keep("cron", "a1");

        awaitContent("cron", "real");
        awaitContent("app", "real");
        assertThat(mure.run("explain", "app", "cron").succeeded()).doesNotContain("not shared");
    }
}
