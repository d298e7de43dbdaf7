package dev.mure.spec;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.TextFormat;
import dev.mure.spec.host.HostAccess;
import dev.mure.spec.placement.RequiredDevices;
import dev.mure.v1.Node;
import dev.mure.v1.Revision;
import dev.mure.v1.ServiceSpec;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class HostSettingsTest {
    private static ServiceSpec spec(String container) throws TextFormat.ParseException {
        return TextFormat.parse("name: 'web' task { container { image: 'web:1' " + container + " } }",
                ServiceSpec.class);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '~', textBlock = """
            privileged: true                                  | privileged              | true
            pid_mode: 'host'                                  | pid host                | false
            ipc_mode: 'host'                                  | ipc host                | false
            runtime: 'runc'                                   | runtime runc            | true
            security_options: 'seccomp:unconfined'            | seccomp=unconfined      | false
            security_options: 'seccomp={}'                    | seccomp=profile-a0b8ad7f | true
            security_options: 'no-new-privileges:false'       | no-new-privileges=false | false
            security_options: 'apparmor=mine'                 | apparmor=mine           | true
            security_options: 'apparmor:unconfined'           | apparmor=unconfined     | false
            security_options: 'apparmor:docker-default'       | apparmor=docker-default | false
            security_options: 'systempaths=unconfined'        | systempaths=unconfined  | false
            security_options: 'label:disable'                 | label=disable           | false
            security_options: 'label:level:s0'                | label=level:s0          | true
            devices { source: '/dev/kvm' }                    | device /dev/kvm         | true
            device_requests { capabilities: 'gpu' }           | gpus                    | true
            """)
    void identifiesAndRemovesHostAccess(String container, String setting, boolean essential) throws Exception {
        String harmless = " security_options: 'no-new-privileges:true' platform: 'linux/amd64'";
        ServiceSpec spec = spec(container + harmless);

        SpecValidation.check(spec);
        assertThat(HostAccess.settings(spec.getTask())).containsExactly(setting);
        assertThat(HostAccess.essentialSettings(spec.getTask())).hasSize(essential ? 1 : 0);
        assertThat(HostAccess.removeFrom(spec)).isEqualTo(spec(harmless));
    }

    @Test
    void keepsAMountWithoutItsRelabelling() throws Exception {
        String mount = "ipc_mode: 'none' mounts { type: BIND source: '/a' target: '/b' %s }";
        ServiceSpec relabelled = spec(mount.formatted("bind_options { selinux: 'Z' }"));

        assertThat(HostAccess.settings(relabelled.getTask())).containsExactly(":Z of /b");
        assertThat(SpecDefaults.complete(HostAccess.removeFrom(relabelled)))
                .isEqualTo(SpecDefaults.complete(spec(mount.formatted(""))));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '~', textBlock = """
            pid_mode: 'container:db'                          | pid: "container:db" is not supported
            ipc_mode: 'container:db'                          | ipc: "container:db" is not supported
            runtime: '/bin/sh'                                | is not the name of a runtime
            platform: 'linux amd64'                           | is not a platform
            security_options: 'seccomp=/etc/profile.json'     | is not a security option
            devices { source: 'fuse' }                        | needs absolute paths
            devices { source: '/dev/fuse' permissions: 'rr' } | use any of r, w and m
            device_requests { count: 1 }                      | give the capabilities
            device_requests { count: -2 capabilities: 'gpu' } | -2 is not a count
            device_requests { count: 1 device_ids: '0' capabilities: 'gpu' } | either a count or
            mounts { type: BIND source: '/a' target: '/b' bind_options { selinux: 'y' } }   | must be z or Z
            mounts { type: BIND source: '/a:b' target: '/b' bind_options { selinux: 'z' } } | without a colon
            mounts { type: BIND source: '/a' target: '/b' bind_options { selinux: 'z' non_recursive: true } } | can't be used with
            """)
    void rejectsInvalidSettings(String container, String message) {
        assertThatThrownBy(() -> SpecValidation.check(spec(container))).isInstanceOf(InvalidSpecException.class)
                .hasMessageContaining(message);
    }

    @Test
    void showsDevicesOnOneLineInAPlan() throws Exception {
        ServiceSpec changed =
                spec("devices { source: '/dev/sda' permissions: 'r' } device_requests { capabilities: 'gpu' }");

        assertThat(SpecDifference.of(SpecDefaults.complete(spec("")), SpecDefaults.complete(changed)))
                .map(SpecDifference::format).containsExactly("device: (none) -> /dev/sda:r",
                        "gpus: (none) -> count=all,capabilities=gpu");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '~', textBlock = """
            devices { source: '/dev/dri/card0' }                      |
            devices { source: '/dev/dri/' }                           |
            devices { source: '/dev/dr' }                             | no device /dev/dr
            devices { source: '/dev/pts/3' }                          |
            devices { source: '/srv/node' }                           |
            devices { source: 'a.com/npu=0' }                         |
            device_requests { driver: 'cdi' device_ids: 'a.com/npu=1' } | no device a.com/npu=1
            device_requests { count: -1 capabilities: 'gpu' }         |
            device_requests { count: 3 capabilities: 'gpu' }          | only 2 of 3 GPUs
            device_requests { driver: 'nvidia' device_ids: '1' }      |
            device_requests { driver: 'nvidia' device_ids: '2' }      | no GPU 2
            device_requests { driver: 'nvidia' device_ids: 'GPU-1a' } |
            device_requests { driver: 'nvidia' device_ids: 'GPU-ff' } | no GPU GPU-ff
            device_requests { driver: 'amd' capabilities: 'gpu' }     | no device /dev/kfd
            runtime: 'runc'                                           |
            runtime: 'runsc'                                          | no runtime runsc
            """)
    void matchesRequirementsAgainstAnInventory(String container, @Nullable String unmet) throws Exception {
        Node node = TextFormat.parse("""
                description { devices { runtimes: 'runc' devices: ['/dev/dri/card0', '/dev/nvidia0', '/dev/nvidia1',
                  '/dev/nvidiactl', 'GPU-1a2b', 'a.com/npu=0'] } }""", Node.class);
        Revision revision = Revision.newBuilder().setTask(spec(container).getTask()).build();

        assertThat(RequiredDevices.of(revision).firstUnmetBy(node)).isEqualTo(Optional.ofNullable(unmet));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '~', textBlock = """
            device_requests { count: 2 capabilities: 'gpu' }          |               |
            device_requests { count: 2 capabilities: 'gpu' }          | /dev/nvidia0  |
            device_requests { count: 3 capabilities: 'gpu' }          | /dev/nvidia0  | only 2 of 3 GPUs
            device_requests { driver: 'nvidia' device_ids: '1' }      |               |
            device_requests { driver: 'nvidia' device_ids: 'GPU-ff' } | GPU-1a        |
            device_requests { driver: 'nvidia' device_ids: 'GPU-ff' } | GPU-1a GPU-2b | no GPU GPU-ff
            devices { source: '/dev/nvidia0' }                        |               | no device /dev/nvidia0
            """)
    void countsGpusThatHaveNoDeviceFileYet(String container, @Nullable String others, @Nullable String unmet)
            throws Exception {
        Node.Builder node = Node.newBuilder();
        node.getDescriptionBuilder().getDevicesBuilder().addDevices("/proc/driver/nvidia/gpus/0000:01:00.0")
                .addDevices("/proc/driver/nvidia/gpus/0000:02:00.0")
                .addAllDevices(others == null ? List.of() : List.of(others.split(" ")));

        assertThat(RequiredDevices.of(spec(container).getTask()).firstUnmetBy(node.build()))
                .isEqualTo(Optional.ofNullable(unmet));
    }
}
