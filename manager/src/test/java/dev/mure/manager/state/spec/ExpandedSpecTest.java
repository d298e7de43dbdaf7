package dev.mure.manager.state.spec;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.mure.manager.planning.Scenario;
import dev.mure.spec.InvalidSpecException;
import dev.mure.spec.SpecValidation;
import dev.mure.spec.SpecValidation.ExampleTask;
import dev.mure.v1.ContainerSpec;
import dev.mure.v1.Label;
import dev.mure.v1.Mount;
import dev.mure.v1.Mutation;
import dev.mure.v1.Revision;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.Task;
import dev.mure.v1.TaskSpec;
import dev.mure.v1.VolumeDriver;
import dev.mure.v1.VolumeOptions;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the per-task expansion of templates in a spec. */
class ExpandedSpecTest {

    private static ServiceSpec.Builder web(String variable, String hostname) {
        return ServiceSpec.newBuilder()
                .setName("web")
                .addLabels(Label.newBuilder().setKey("team").setValue("a"))
                .setTask(TaskSpec.newBuilder().setContainer(
                        ContainerSpec.newBuilder().setImage("web:1").addEnv(variable).setHostname(hostname)));
    }

    @Test
    void expandsTemplatesPerTask() {
        Scenario web = Scenario.nodes(2).create("web:1", 2).update(spec -> {
            spec.getContainerBuilder()
                    .setHostname("web-{{.Task.Slot}}")
                    .addEnv("NAME={{.Task.Name}} on {{.Node.ID}}")
                    .addEnv("FORMAT={{.Names}}")
                    .addMounts(Mount.newBuilder().setType(Mount.Type.BIND)
                            .setSource("/srv/{{.Service.Name}}/{{.Task.Slot}}")
                            .setTarget("/{{.Node.ID}}")
                            .setVolumeOptions(VolumeOptions.newBuilder()
                                    .addLabels(Label.newBuilder().setKey("slot").setValue("{{.Task.Slot}}"))
                                    .setDriverConfig(VolumeDriver.newBuilder().addOptions(
                                            Label.newBuilder().setKey("device").setValue(":/{{.Task.Slot}}")))));
            return spec;
        }).settleFor(60_000);
        ContainerSpec second = ExpandedSpec.of(web.state(), web.newest(2)).getContainer();
        String service = web.service().getName();
        String node = web.newest(2).getNodeId();
        assertThat(second.getHostname()).isEqualTo("web-2");
        assertThat(second.getEnvList()).containsExactly(
                "NAME=" + service + ".2." + web.newest(2).getId() + " on " + node, "FORMAT={{.Names}}");
        Mount mount = second.getMounts(0);
        assertThat(mount.getSource()).isEqualTo("/srv/" + service + "/2");
        assertThat(mount.getTarget()).isEqualTo("/" + node);
        assertThat(mount.getVolumeOptions().getLabels(0).getValue()).isEqualTo("2");
        assertThat(mount.getVolumeOptions().getDriverConfig().getOptions(0).getValue()).isEqualTo(":/2");
    }

    @Test
    void aHostnameCannotAddALineToTheHostsFile() {
        Scenario web = Scenario.nodes(1).create("web:1", 1).update(spec -> {
            spec.getContainerBuilder().setHostname("web\n{{.Task.Slot}}");
            return spec;
        }).settleFor(60_000);

        assertThat(ExpandedSpec.of(web.state(), web.newest(1)).getContainer().getHostname()).isEqualTo("web1");
    }

    /** Volume names may be derived from this value, so it must not change for existing tasks. */
    @Test
    void aGlobalTasksNameContainsItsNode() {
        Scenario web = Scenario.nodes(1).createGlobal("web:1").settle();
        Task task = web.newest(1);

        assertThat(ExpandedSpec.expand(web.state(), task, "{{.Task.Name}}")).isEqualTo("web.n1." + task.getId());
    }

    @ParameterizedTest
    @CsvSource({"false, raspberry", "true, n1"})
    void theHostnameIsTheNodeNameExceptInLegacyRevisions(boolean byName, String expected) {
        Scenario web = Scenario.nodes(1).setHostname("n1", "raspberry").create("web:1", 1).settleFor(60_000);
        web.commit(Mutation.newBuilder().setPutRevision(
                web.state().currentRevision(web.service()).orElseThrow().toBuilder().setHostnameIsNodeName(byName)));
        assertThat(ExpandedSpec.expand(web.state(), web.newest(1), "data-{{.Node.Hostname}}"))
                .isEqualTo("data-" + expected);
    }

    @Test
    void anUnrelatedUpdateKeepsTheHostnameMode() {
        TaskSpec plain = web("A=b", "").getTask();
        TaskSpec withHostname = web("A={{.Node.Hostname}}", "").getTask();
        Revision legacy = Revision.newBuilder().setTask(withHostname).build();

        assertThat(ExpandedSpec.hostnameIsNodeName(Optional.empty(), plain)).as("needs no newer managers").isFalse();
        assertThat(ExpandedSpec.hostnameIsNodeName(Optional.empty(), withHostname)).isTrue();
        assertThat(ExpandedSpec.hostnameIsNodeName(Optional.of(legacy), withHostname)).isFalse();
        assertThat(
                ExpandedSpec.hostnameIsNodeName(Optional.of(legacy.toBuilder().setTask(plain).build()), withHostname))
                .isTrue();
        assertThat(ExpandedSpec.hostnameIsNodeName(
                Optional.of(legacy.toBuilder().setHostnameIsNodeName(true).build()), withHostname)).isTrue();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '~', value = {
        "{{.Task.Slott}}|no field .Slott",
        "{{.Service.Labels.none}}|its service has no such label",
        "{{env .Task.ID}}|unknown function 'env'",
    })
    void leavesAnUnresolvableTemplateUnexpandedWithAWarning(String value, String reason) throws InvalidSpecException {
        ServiceSpec spec = web("A=" + value, "").build();
        SpecValidation.check(spec);
        ExampleTask example = ExampleTask.of(spec);
        assertThat(example.spec()).isEqualTo(spec.getTask());
        assertThat(example.unrendered()).singleElement().asString()
                .startsWith("the variable \"A\" is left unexpanded: " + reason).doesNotContain(value);
    }

    @Test
    void validatesTheExpandedHostname() throws InvalidSpecException {
        SpecValidation.check(web("A=", "{{.Service.Name}}_{{.Task.Slot}}").build());
        assertThatThrownBy(() -> SpecValidation.check(web("A=", "{{.Service.Name}}" + "1".repeat(62)).build()))
                .isInstanceOf(InvalidSpecException.class)
                .hasMessageStartingWith("hostname: \"web" + "1".repeat(62) + "\" is not a valid host name");
    }

    @ParameterizedTest
    @CsvSource({"A={{.Service.Labels.team}}", "A={{.Names}}", "A={{", "A={{frob}}"})
    void treatsOtherBracesAsLiterals(String variable) {
        assertThat(ExampleTask.of(web(variable, "").build()).unrendered()).isEmpty();
    }
}
