package dev.mure.spec.placement;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.v1.Label;
import dev.mure.v1.ManagerRole;
import dev.mure.v1.Node;
import dev.mure.v1.NodeDescription;
import dev.mure.v1.Placement;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests placement constraints. */
class ConstraintsTest {

    private static final Node WORKER = Node.newBuilder()
            .setId("abc")
            .setName("Web-1")
            .setDescription(
                    NodeDescription.newBuilder().setHostname("machine").setOs("linux").setArchitecture("x86_64")
                            .addEngineLabels(Label.newBuilder().setKey("disk").setValue("nvme")))
            .addLabels(Label.newBuilder().setKey("zone").setValue("A"))
            .addLabels(Label.newBuilder().setKey("ssd"))
            .build();

    private static final Node MANAGER = WORKER.toBuilder().setManager(ManagerRole.getDefaultInstance()).build();

    private static boolean matches(Node node, String... constraints) {
        Placement placement = Placement.newBuilder().addAllConstraints(List.of(constraints)).build();
        return Constraints.areMet(placement, node);
    }

    @ParameterizedTest
    @CsvSource({
        "node.id==abc, true",
        "node.id==ABC, true",
        "engine.labels.disk==NVME, true",
        "engine.labels.zone==a, false",
        "node.labels.disk==nvme, false",
        "node.id==ab, false",
        "node.id!=abc, false",
        "node.id!=xyz, true",
        "NODE.ID==abc, true",
        "' node.id == abc ', true",
        "node.hostname==web-1, true",
        "node.hostname==machine, false",
        "node.role==worker, true",
        "node.role==manager, false",
        "node.role!=Manager, true",
        "node.platform.os==Linux, true",
        "node.platform.os==windows, false",
        "node.platform.arch==x86_64, true",
        "node.platform.arch==amd64, true",
        "node.platform.arch!=AMD64, false",
        "node.platform.arch==aarch64, false",
        "node.labels.zone==a, true",
        "node.labels.zone==b, false",
        "node.labels.zone!=b, true",
        "Node.Labels.zone==a, true",
        "node.labels.Zone==a, false",
        "node.labels.rack==1, false",
        "node.labels.rack!=1, true",
        "node.labels.ssd==true, false",
        "node.labels.ssd!=true, true"})
    void evaluatesASingleConstraint(String constraint, boolean expected) {
        assertThat(Constraints.findError(constraint)).isEmpty();
        assertThat(matches(WORKER, constraint)).isEqualTo(expected);
    }

    @Test
    void managerNodeHasTheManagerRole() {
        assertThat(matches(MANAGER, "node.role==manager")).isTrue();
        assertThat(matches(MANAGER, "node.role==worker")).isFalse();
    }

    @Test
    void architectureAliasesAreEqual() {
        Node arm = Node.newBuilder().setDescription(NodeDescription.newBuilder().setArchitecture("aarch64")).build();
        assertThat(matches(arm, "node.platform.arch==arm64")).isTrue();
        assertThat(matches(arm, "node.platform.arch==aarch64")).isTrue();
        assertThat(matches(arm, "node.platform.arch==amd64")).isFalse();
    }

    @Test
    void unreportedAttributeEqualsNoValue() {
        assertThat(matches(Node.getDefaultInstance(), "node.platform.os==linux")).isFalse();
        assertThat(matches(Node.getDefaultInstance(), "node.platform.os!=linux")).isTrue();
    }

    @Test
    void allConstraintsMustMatch() {
        assertThat(matches(WORKER)).isTrue();
        assertThat(matches(WORKER, "node.labels.zone==a", "node.role==worker")).isTrue();
        assertThat(matches(WORKER, "node.labels.zone==a", "node.role==manager")).isFalse();
    }

    @Test
    void unparsableConstraintMatchesNoNode() {
        assertThat(matches(WORKER, "node.id!=xyz", "zone!=b")).isFalse();
    }

    @ParameterizedTest
    @ValueSource(strings = {
        "node.labels.zone=a | \"node.labels.zone=a\" has neither == nor !=: write KEY==VALUE or KEY!=VALUE, for example"
                + " node.labels.zone==a",
        "==a | \"==a\" has no valid key: write KEY==VALUE or KEY!=VALUE, for example node.labels.zone==a",
        "node.id== | \"node.id==\" has no value: write one after the operator",
        "node.id==ä | \"node.id==ä\" has a value that can't be compared: use letters, digits, spaces and : - _ . *"
                + " ( ) ? + [ ] \\ ^ $ | /"})
    void reportsAnInvalidConstraintInOneLine(String line) {
        int separator = line.indexOf(" | ");
        assertThat(Constraints.findError(line.substring(0, separator))).contains(line.substring(separator + 3));
    }

    @Test
    void quotedInputIsTruncatedToOneLine() {
        assertThat(Constraints.findError("a\nb" + "x".repeat(1_000)).orElseThrow())
                .startsWith("\"a?bxxx")
                .hasSizeLessThan(250)
                .doesNotContain("\n");
    }
}
