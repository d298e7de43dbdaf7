package dev.mure.features;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.TextFormat;
import com.google.protobuf.UnknownFieldSet;
import dev.mure.v1.Batch;
import dev.mure.v1.ContainerSpec;
import dev.mure.v1.EndpointSpec;
import dev.mure.v1.IngressPort;
import dev.mure.v1.Mutation;
import dev.mure.v1.NetworkAttachment;
import dev.mure.v1.NodeDescription;
import dev.mure.v1.OpenSession;
import dev.mure.v1.Placement;
import dev.mure.v1.PortConfig;
import dev.mure.v1.ResourceAmounts;
import dev.mure.v1.Revision;
import dev.mure.v1.Schedule;
import dev.mure.v1.Service;
import dev.mure.v1.TaskSpec;
import dev.mure.v1.Transaction;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class NewFieldsTest {

    @Test
    void engineLabelConstraintsNeedANewerLevel() {
        assertThat(NewFields.of(Placement.newBuilder().addConstraints("engine.labels.a.b==c").build()).level())
                .isEqualTo(10);
        assertThat(NewFields.of(Placement.newBuilder().addConstraints("node.labels.a.b==c").build()).level())
                .isEqualTo(1);
    }

    @Test
    void findsDeeplyNestedFields() {
        assertThat(NewFields.of(logEntry(ContainerSpec.newBuilder().setImage("web").setReadOnly(true)))).isEqualTo(
                new NewFields(2, Set.of("transactions.mutations.put_revision.task.container.read_only")));
    }

    @Test
    void summarizesAChangeInHumanReadableForm() {
        Mutation.Builder secret = Mutation.newBuilder();
        secret.getPutObjectBuilder().getSecretBuilder();
        assertThat(NewFields.of(Transaction.newBuilder().addMutations(secret).build()).summary()).isEqualTo("secret");
        Mutation.Builder removal = Mutation.newBuilder().setRemoveObject("o1");
        assertThat(NewFields.of(Transaction.newBuilder().addMutations(removal).build()).summary())
                .isEqualTo("remove_object");
    }

    @Test
    void existingEnumValueCanBeNewInOneField() {
        assertThat(NewFields.of(IngressPort.newBuilder().setProtocol(PortConfig.Protocol.UDP).build()))
                .isEqualTo(new NewFields(5, Set.of("protocol=udp")));
        assertThat(NewFields.of(IngressPort.newBuilder().setProtocol(PortConfig.Protocol.TCP).build()))
                .isEqualTo(NewFields.NONE);
        assertThat(NewFields.of(PortConfig.newBuilder().setProtocol(PortConfig.Protocol.UDP).build()))
                .isEqualTo(NewFields.NONE);
    }

    @Test
    void stringValueOrElementKindCanBeNewInAField() {
        assertThat(NewFields.of(NetworkAttachment.newBuilder().setTarget("none").build()))
                .isEqualTo(new NewFields(10, Set.of("target=none")));
        assertThat(NewFields.of(NetworkAttachment.newBuilder().setTarget("none-such").build()))
                .isEqualTo(NewFields.NONE);
        Placement placement =
                Placement.newBuilder().addConstraints("node.role==worker").addConstraints(" Node.IP!=10.0.0.1").build();
        assertThat(NewFields.of(placement).level()).isEqualTo(10);
        assertThat(NewFields.of(placement).summary()).isEqualTo("constraints=node.ip");
        ResourceAmounts.Builder amounts = ResourceAmounts.newBuilder();
        amounts.addGenericResourcesBuilder().getDiscreteResourceSpecBuilder().setKind("gpu");
        assertThat(NewFields.of(amounts.build()).level()).isEqualTo(7);
        amounts.addGenericResourcesBuilder().getNamedResourceSpecBuilder().setKind("gpu");
        assertThat(NewFields.of(amounts.build()).level()).isEqualTo(10);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            secrets { file { uid: '2147483647' } }                       | 4
            secrets { file { uid: '2147483648' } }                       | 11
            configs { file { gid: '4294967294' } }                       | 11
            mounts { type: VOLUME }                                      | 4
            mounts { type: VOLUME source: 'db.data_1-a' }                | 4
            mounts { type: VOLUME source: '{{.Service.Name}}-{{ "a" }}' } | 4
            mounts { type: BIND source: '/a/../b' }                      | 4
            mounts { type: VOLUME source: 'nas/share$' }                 | 11
            mounts { type: VOLUME source: '../{{.Task.Slot}}' }          | 11
            """)
    void widenedValuesNeedANewerLevel(String container, int level) throws Exception {
        Batch entry = logEntry(TextFormat.parse(container, ContainerSpec.class).toBuilder());

        assertThat(NewFields.of(entry).level()).isEqualTo(level);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            17  3 * * mon-fri       | 11
            */59 */23 */31 */12 */7 | 11
            @daily                  | 14
            0 0 ? * mon             | 14
            */60 * * * *            | 14
            0 1,2-23/24 * * *       | 14
            """)
    void aScheduleThatOlderManagersCannotParseNeedsANewerLevel(String cron, int level) {
        Service job = Service.newBuilder().setSchedule(Schedule.newBuilder().setCron(cron)).build();

        assertThat(NewFields.of(Mutation.newBuilder().setPutService(job).build()).level()).isEqualTo(level);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
            ""                                                | 12
            name: 'shop.example.com' tls: AUTO                | 12
            name: 'nas.internal' tls: INTERNAL                | 12
            name: 'nas.internal' tls: OFF                     | 12
            name: 'nas.internal' tls: AUTO certificate: 'own' | 12
            name: 'nas.internal' tls: AUTO                    | 14
            name: 'nas'                                       | 14
            """)
    void aPrivateNameWithAutomaticTlsNeedsANewerLevel(String domain, int level) throws Exception {
        assertThat(NewFields.of(TextFormat.parse("domains { " + domain + " }", EndpointSpec.class)).level())
                .isEqualTo(level);
    }

    @Test
    void unsetFieldsNeedNoLevel() {
        assertThat(NewFields.of(logEntry(ContainerSpec.newBuilder().setImage("web").setReadOnly(false))))
                .isEqualTo(NewFields.NONE);
    }

    @Test
    void fieldsThatOlderVersionsMayIgnoreNeedNoLevel() {
        OpenSession open = OpenSession.newBuilder()
                .setDescription(NodeDescription.newBuilder().setFeatureLevel(2).setMureVersion("2"))
                .build();
        assertThat(NewFields.of(open)).isEqualTo(NewFields.NONE);
    }

    @Test
    void namesTheFirstUnknownField() {
        UnknownFieldSet unknownFields = UnknownFieldSet.newBuilder()
                .addField(99, UnknownFieldSet.Field.newBuilder().addVarint(1).build())
                .build();
        TaskSpec spec = TaskSpec.newBuilder()
                .setContainer(ContainerSpec.newBuilder().setImage("web").setUnknownFields(unknownFields))
                .build();
        assertThat(UnknownFields.findFirst("spec", spec)).contains("field 99 of spec.container");
        assertThat(UnknownFields.findFirst("spec",
                spec.toBuilder().clearContainer().setUnknownFields(unknownFields).build()))
                .contains("field 99 of spec");
        assertThat(UnknownFields.findFirst("spec", TaskSpec.getDefaultInstance())).isEmpty();
    }

    private static Batch logEntry(ContainerSpec.Builder container) {
        return Batch.newBuilder()
                .addTransactions(Transaction.newBuilder()
                        .addMutations(Mutation.newBuilder().setRemoveTask("t1"))
                        .addMutations(Mutation.newBuilder()
                                .setPutRevision(
                                        Revision.newBuilder().setTask(TaskSpec.newBuilder().setContainer(container)))))
                .build();
    }
}
