package dev.mure.cli.command.service.flags;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import com.google.protobuf.TextFormat;
import dev.mure.cli.process.CliEnvironment;
import dev.mure.cli.process.CliUsageException;
import dev.mure.cli.process.InterruptHooks;
import dev.mure.cli.process.Screen;
import dev.mure.cli.process.TimeSource;
import dev.mure.docker.SpecDocument;
import dev.mure.node.template.JsonTreeWriter;
import dev.mure.v1.ContainerSpec;
import dev.mure.v1.Mount;
import java.io.InputStream;
import java.util.HashMap;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class MountEditsTest {

    private static final Mount DATA = MountParser.parse("--mount", "source=data,target=/data");
    private static final Mount CACHE = MountParser.parse("--mount", "type=tmpfs,target=/cache");

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', value = {
        "target=/data | type: VOLUME target: '/data'",
        "type=volume,src=db,dst=/data,ro | type: VOLUME source: 'db' target: '/data' read_only: true",
        "type=Volume,source=db,destination=/data,readonly=false | type: VOLUME source: 'db' target: '/data'",
        "source=db,target=/d,volume-nocopy,volume-subpath=a/b,volume-label=k=v=w,volume-label=x,volume-driver=nfs | type: VOLUME source: 'db' target: '/d' volume_options { no_copy: true labels { key: 'k' value: 'v=w' } labels { key: 'x' } subpath: 'a/b' driver_config { name: 'nfs' } }",
        "source=db,target=/d,volume-opt=type=nfs,\"volume-opt=o=addr=10.0.0.1,rw\" | type: VOLUME source: 'db' target: '/d' volume_options { driver_config { options { key: 'type' value: 'nfs' } options { key: 'o' value: 'addr=10.0.0.1,rw' } } }",
        "type=bind,source=/srv,target=/srv,readonly,bind-propagation=rslave,bind-recursive=writable | type: BIND source: '/srv' target: '/srv' read_only: true bind_options { propagation: RSLAVE read_only_non_recursive: true }",
        "type=bind,source=/srv,target=/srv,bind-nonrecursive,bind-create-src | type: BIND source: '/srv' target: '/srv' bind_options { non_recursive: true create_mountpoint: true }",
        "type=tmpfs,target=/run,tmpfs-size=64m,tmpfs-mode=1770 | type: TMPFS target: '/run' tmpfs_options { size_bytes: 67108864 mode: 1016 }"
    })
    void parsesDockerMountOptions(String text, String expected) throws Exception {
        assertThat(MountParser.parse("--mount", text)).isEqualTo(TextFormat.parse(expected, Mount.class));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', value = {
        "source=data | expected a target, for example target=/data",
        "/data | expected options such as type=volume,source=data,target=/data (valid keys: ",
        "target=/d,sorce=x | expected options such as type=volume,",
        "type=nfs,target=/d | expected type=volume, type=bind or type=tmpfs",
        "target=/d,ro=maybe | expected true or false",
        "type=tmpfs,target=/d,tmpfs-size=big | expected tmpfs-size=a size in bytes",
        "type=tmpfs,target=/d,tmpfs-mode=9 | expected tmpfs-mode= with an octal number",
        "target=/d,volume-opt==x | expected KEY=VALUE",
        "type=bind,source=/a,target=/d,bind-propagation=all | expected bind-propagation=rprivate,",
        "target=/d,\"volume-opt=o=a | expected a closing quotation mark"
    })
    void rejectsInvalidOptions(String text, String expected) {
        assertThatExceptionOfType(CliUsageException.class).isThrownBy(() -> MountParser.parse("--mount", text))
                .withMessageStartingWith("invalid value \"" + text + "\" for --mount: " + expected);
    }

    @Test
    void identifiesAMountByItsTarget() {
        assertThat(change(List.of("/data/"), List.of())).containsExactly(CACHE);
        assertThat(change(List.of("/other"), List.of())).containsExactly(DATA, CACHE);
        assertThat(change(List.of(), List.of("source=new,target=/data"))).extracting(Mount::getSource)
                .containsExactly("new", "");
        assertThatExceptionOfType(CliUsageException.class)
                .isThrownBy(() -> change(List.of(), List.of("target=/a", "source=b,target=/a")))
                .withMessage("duplicate mount target /a in --mount-add");
    }

    private static List<Mount> change(List<String> removed, List<String> added) {
        CliEnvironment environment =
                new CliEnvironment(InputStream.nullInputStream(), System.out, System.err, new HashMap<>(),
                        TimeSource.SYSTEM, () -> "id",
                        Screen.NONE, InterruptHooks.NONE);
        return new MountEdits().change(List.of(DATA, CACHE), removed, added, "--mount-rm", "--mount-add", environment);
    }

    @Test
    void inspectShowsMountsLikeDocker() {
        Mount mount = MountParser.parse("--mount",
                "source=db,target=/d,volume-nocopy,volume-label=a=b,volume-opt=type=none,volume-subpath=x");
        assertThat(JsonTreeWriter
                .compact(SpecDocument.of(ContainerSpec.newBuilder().addMounts(mount).addMounts(CACHE).build())))
                .contains("\"Mounts\":[{\"Type\":\"volume\",\"Source\":\"db\",\"Target\":\"/d\",\"VolumeOptions\":"
                        + "{\"NoCopy\":true,\"Labels\":{\"a\":\"b\"},\"Subpath\":\"x\","
                        + "\"DriverConfig\":{\"Options\":{\"type\":\"none\"}}}},"
                        + "{\"Type\":\"tmpfs\",\"Target\":\"/cache\"}]");
    }
}
