package dev.mure.spec;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import com.google.protobuf.TextFormat;
import dev.mure.v1.ContainerSpec;
import dev.mure.v1.Mount;
import dev.mure.v1.ServiceSpec;
import java.util.Collections;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class MountValidationTest {

    @ParameterizedTest
    @ValueSource(strings = {
        "mounts { target: '/data' }",
        "mounts { type: VOLUME source: 'db.data_1-a' target: '/data' read_only: true }",
        "mounts { type: BIND source: '/srv' target: '/a' } mounts { type: TMPFS target: '/b' }",
        "mounts { source: 'db' target: '/a' } mounts { source: 'db' target: '/b' volume_options { subpath: 'x/y' } }",
        "mounts { type: TMPFS target: '/b' tmpfs_options { size_bytes: 1 mode: 1023 } }"
    })
    void acceptsMountsThatTheEngineAccepts(String container) {
        assertThatCode(() -> validate(container)).doesNotThrowAnyException();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', value = {
        "mounts { source: 'db' } | mount: target is required, for example type=volume,source=data,target=/data",
        "mounts { target: 'data' } | mount: the target \"data\" must be an absolute path in the container, and not /",
        "mounts { target: '//.' } | mount: the target \"//.\" must be",
        "mounts { target: '/a/..' } | mount: the target \"/a/..\" must be",
        "mounts { target: '/a' } mounts { target: '//a/./' } | mount: two mounts have the target \"//a/./\": leave"
                + " one of them out",
        "mounts { source: '/srv' target: '/a' } | mount: the volume name \"/srv\" is invalid: use at least two of"
                + " the characters a-z, A-Z, 0-9, '_', '.' and '-', or type=bind for a directory of the"
                + " node",
        "mounts { source: '/a' target: '/a' volume_options { driver_config { name: 'nfs' } } } | mount: the volume name",
        "mounts { source: 'a/b' target: '/a' volume_options { driver_config { name: 'local' } } } | mount: the volume name",
        "mounts { source: './data' target: '/a' } | mount: the volume name",
        "mounts { source: 'x' target: '/a' } | mount: the volume name \"x\" is invalid",
        "mounts { target: '/a' volume_options { subpath: 'x' } } | mount \"/a\": volume-subpath needs a source",
        "mounts { source: 'db' target: '/a' volume_options { subpath: '/x' } } | mount \"/a\": volume-subpath \"/x\" must be a path within",
        "mounts { source: 'db' target: '/a' volume_options { subpath: 'x/../..' } } | mount \"/a\": volume-subpath",
        "mounts { type: BIND target: '/a' } | mount: the source \"\" of a bind must be an absolute path on the node",
        "mounts { type: BIND source: './x' target: '/a' } | mount: the source \"./x\" of a bind must be",
        "mounts { type: BIND source: '/x' target: '/a' volume_options { no_copy: true } } | mount \"/a\": cannot mix 'volume-*' options with mount type 'bind'",
        "mounts { type: TMPFS source: 'x' target: '/a' } | mount \"/a\": a tmpfs has no source",
        "mounts { type: TMPFS target: '/a' tmpfs_options { size_bytes: -1 } } | mount \"/a\": tmpfs-size -1 is invalid",
        "mounts { type: 9 target: '/a' } | mount \"/a\": the type is not known to this manager"
    })
    void reportsAnInvalidMountInOneLine(String container, String message) {
        assertThatExceptionOfType(InvalidSpecException.class).isThrownBy(() -> validate(container))
                .withMessageStartingWith(message)
                .withMessageNotContaining("\n");
    }

    @Test
    void limitsTheNumberOfMounts() {
        ServiceSpec.Builder spec = spec(ContainerSpec.newBuilder());
        spec.getTaskBuilder().getContainerBuilder().addAllMounts(Collections.nCopies(101, Mount.getDefaultInstance()));
        assertThatExceptionOfType(InvalidSpecException.class).isThrownBy(() -> SpecValidation.check(spec.build()))
                .withMessage("mount: 101 are too many: at most 100");
    }

    @Test
    void normalizesEquivalentMounts() throws Exception {
        String plain = "mounts { type: VOLUME source: 'db' target: '/a' }";
        String verbose = "mounts { source: 'db' target: '/a' bind_options {} tmpfs_options {}"
                + " volume_options { driver_config {} } }";
        assertThat(SpecDefaults.complete(parse(verbose))).isEqualTo(SpecDefaults.complete(parse(plain)));
    }

    @Test
    void printsDifferencesInFlagSyntax() throws Exception {
        assertThat(SpecDifference.of(parse("image: 'db'"), parse(
                "image: 'db' mounts { type: VOLUME source: 'db' target: '/a' read_only: true volume_options { no_copy: true"
                        + " driver_config { options { key: 'type' value: 'nfs' } } } }")))
                .map(SpecDifference::format)
                .containsExactly("mount: (none) -> "
                        + "type=volume,source=db,target=/a,readonly,volume-nocopy,volume-opt=type=nfs");
    }

    private static void validate(String container) throws Exception {
        SpecValidation.check(parse(container));
    }

    private static ServiceSpec parse(String container) throws TextFormat.ParseException {
        return spec(TextFormat.parse(container, ContainerSpec.class).toBuilder()).build();
    }

    private static ServiceSpec.Builder spec(ContainerSpec.Builder container) {
        ServiceSpec.Builder spec = ServiceSpec.newBuilder().setName("db");
        spec.getTaskBuilder().setContainer(container.setImage("postgres:17"));
        return spec;
    }
}
