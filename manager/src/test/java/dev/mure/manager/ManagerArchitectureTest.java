package dev.mure.manager;

import static com.tngtech.archunit.core.domain.JavaClass.Predicates.equivalentTo;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideOutsideOfPackage;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.domain.JavaConstructor;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import dev.mure.docker.StackLabel;
import dev.mure.docker.text.ByteSize;
import dev.mure.docker.text.NameSuggestion;
import dev.mure.manager.planning.StartPermit;
import dev.mure.manager.planning.StopPermit;
import dev.mure.manager.planning.start.StartGate;
import dev.mure.manager.planning.stop.StopGate;
import dev.mure.v1.DesiredState;
import dev.mure.v1.Mutation;
import dev.mure.v1.SetDesiredState;
import java.net.InetAddress;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Enforces the dependency rules that docs/developers/architecture.md defines for the manager's packages. */
class ManagerArchitectureTest {

    private static final String ROOT = "dev.mure.manager";
    /** Each layer may depend only on the layers before it. */
    private static final List<String> LAYERS =
            List.of("state", "planning", "replication", "operations", "certificates", "notifications", "api",
                    "lifecycle");

    private static final JavaClasses MANAGER =
            new ClassFileImporter().withImportOption(new ImportOption.DoNotIncludeTests()).importPackages(ROOT);

    @Test
    void layersDependOnlyOnLowerLayers() {
        for (int i = 0; i < LAYERS.size() - 1; i++) {
            String[] higherLayers =
                    LAYERS.subList(i + 1, LAYERS.size()).stream().map(ManagerArchitectureTest::packagePattern)
                            .toArray(String[]::new);
            noClasses().that().resideInAPackage(packagePattern(LAYERS.get(i))).should()
                    .dependOnClassesThat(resideInAnyPackage(higherLayers).or(resideInAnyPackage(ROOT))).check(MANAGER);
        }
        assertThat(MANAGER).extracting(JavaClass::getPackageName).allMatch(name -> name.equals(ROOT)
                || LAYERS.stream().anyMatch(layer -> (name + '.').startsWith(ROOT + '.' + layer + '.')));
    }

    @Test
    void packagesFormNoCycles() {
        slices().matching(ROOT + ".(**)").should().beFreeOfCycles().check(MANAGER);
    }

    /** {@code Plan.Builder} starts a task only with a permit, and {@code NewTask} asks the gate itself. */
    @Test
    void tasksStartOnlyThroughTheStartGate() {
        assertThat(usersOf(StartPermit.class, JavaConstructor.CONSTRUCTOR_NAME)).containsOnly("StartGate");
        // This permit ignores the other tasks of the slot.
        assertThat(usersOf(StartGate.class, "permitAlongside")).containsOnly("SurgeGate");
        // FailurePlanner builds only the record of a task that has ended.
        assertThat(usersOf(DesiredState.Builder.class, "setState", "planning", "operations"))
                .containsOnly("NewTask", "FailurePlanner");
    }

    /** {@code Plan.Builder} refuses to cancel a task that may be running, and stops one only with a permit. */
    @Test
    void tasksStopOnlyThroughTheStopGate() {
        assertThat(usersOf(StopPermit.class, JavaConstructor.CONSTRUCTOR_NAME)).containsOnly("StopGate");
        assertThat(usersOf(SetDesiredState.class, "newBuilder")).containsOnly("Plan$Builder", "StopPermit");
        assertThat(usersOf(Mutation.Builder.class, "getSetDesiredStateBuilder")).isEmpty();
        // The rollout's own rules come first.
        assertThat(usersOf(StopGate.class, "stop", "planning.rollout")).containsOnly("SwapGate");
    }

    /** Names the classes that call, reference or read a member, in the given packages or else anywhere. */
    private static Stream<String> usersOf(Class<?> owner, String member, String... packages) {
        String[] patterns = Stream.of(packages).map(ManagerArchitectureTest::packagePattern).toArray(String[]::new);
        return MANAGER.stream().filter(type -> patterns.length == 0 || resideInAnyPackage(patterns).test(type))
                .filter(type -> type.getAccessesFromSelf().stream()
                        .anyMatch(access -> access.getTargetOwner().isEquivalentTo(owner)
                                && access.getName().equals(member)))
                .map(type -> type.getName().substring(type.getPackageName().length() + 1));
    }

    @Test
    void storeDependsOnNoOtherManagerPackage() {
        classes().that().resideInAPackage(packagePattern("state.store")).should()
                .onlyDependOnClassesThat(resideInAnyPackage(
                        packagePattern("state.store"), "dev.mure.v1..", "dev.mure.features", "com.google.protobuf..",
                        "org.pcollections..",
                        "java.lang..", "java.text", "java.util..", "org.jspecify.annotations.."))
                .check(MANAGER);
    }

    @Test
    void decisionLogicIsPure() {
        classes().that().resideInAnyPackage(packagePattern("state.spec"), packagePattern("planning")).should()
                .onlyDependOnClassesThat(resideInAnyPackage(packagePattern("state"), packagePattern("planning"),
                        "dev.mure.v1..",
                        "dev.mure.features", "dev.mure.node", "dev.mure.node.firewall", "dev.mure.node.registry",
                        "dev.mure.node.template", "dev.mure.spec..",
                        "com.google.protobuf..", "java.lang..", "java.math..", "java.util..", "java.time..",
                        "com.cronutils..",
                        "org.jspecify.annotations..").or(equivalentTo(StackLabel.class))
                        .or(equivalentTo(ByteSize.class)).or(equivalentTo(NameSuggestion.class)))
                .check(MANAGER);
        noClasses().that()
                .resideInAnyPackage(packagePattern("state.store"), packagePattern("state.spec"),
                        packagePattern("planning"))
                .should()
                .callMethod(System.class, "currentTimeMillis").orShould()
                .callMethod(System.class, "nanoTime").orShould()
                .dependOnClassesThat().haveFullyQualifiedName("java.time.Clock").orShould()
                .dependOnClassesThat().haveFullyQualifiedName("java.lang.Thread").orShould()
                .dependOnClassesThat().haveSimpleNameEndingWith("Random").orShould()
                .dependOnClassesThat()
                .resideInAnyPackage("java.util.concurrent..", "java.io..", "java.nio..", "java.net..")
                .check(MANAGER);
    }

    /** Decisions run on the leader's thread, which must never wait for another host or a disk. */
    @Test
    void operationsDoNoIo() {
        noClasses().that().resideInAPackage(packagePattern("operations")).should()
                .dependOnClassesThat().resideInAnyPackage("java.io..", "java.nio.file..", "java.nio.channels..",
                        "java.net.http..", "javax.net..", "io.grpc..", "io.netty..")
                .orShould().dependOnClassesThat().haveNameMatching("java[.]net[.](.*Socket|URL.*)")
                .orShould().callMethod(InetAddress.class, "getByName", String.class)
                .orShould().callMethod(InetAddress.class, "getAllByName", String.class)
                .check(MANAGER);
    }

    @Test
    void encryptionDependsOnNoOtherManagerPackage() {
        noClasses().that().resideInAPackage(packagePattern("replication.encryption")).should().dependOnClassesThat(
                resideInAnyPackage(ROOT + "..").and(resideOutsideOfPackage(packagePattern("replication.encryption"))))
                .check(MANAGER);
    }

    @Test
    void librariesAreConfinedToTheirPackages() {
        noClasses().that().resideOutsideOfPackage(packagePattern("replication.raft")).should()
                .dependOnClassesThat().resideInAPackage("org.apache.ratis..").check(MANAGER);
        noClasses().that().resideOutsideOfPackage(packagePattern("api.http")).should()
                .dependOnClassesThat().resideInAPackage("org.eclipse.jetty..").check(MANAGER);
        noClasses().that().resideOutsideOfPackage(packagePattern("api.metrics")).should()
                .dependOnClassesThat().resideInAPackage("io.prometheus..").check(MANAGER);
        noClasses().that().resideOutsideOfPackage(packagePattern("certificates.acme")).should()
                .dependOnClassesThat().resideInAPackage("org.shredzone..").check(MANAGER);
        noClasses().that().doNotHaveSimpleName("CronSchedule").should()
                .dependOnClassesThat().resideInAPackage("com.cronutils..").check(MANAGER);
        noClasses().that().resideInAnyPackage(packagePattern("replication.leader"), packagePattern("replication.raft"))
                .should()
                .dependOnClassesThat().resideInAPackage("io.grpc..").check(MANAGER);
    }

    private static String packagePattern(String name) {
        return ROOT + '.' + name + "..";
    }
}
