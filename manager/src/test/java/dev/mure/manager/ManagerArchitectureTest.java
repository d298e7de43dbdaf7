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
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import dev.mure.docker.StackLabel;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/** Enforces the dependency rules that docs/developers/architecture.md defines for the manager's packages. */
class ManagerArchitectureTest {

    private static final String ROOT = "dev.mure.manager";
    /** Each layer may depend only on the layers before it. */
    private static final List<String> GROUPS = List.of("state", "planning", "replication", "api", "lifecycle");
    private static final int MOST_FILES = 30;

    private static final JavaClasses MANAGER =
            new ClassFileImporter().withImportOption(new ImportOption.DoNotIncludeTests()).importPackages(ROOT);

    @Test
    void groupsKnowOnlyThoseBefore() {
        for (int i = 0; i < GROUPS.size() - 1; i++) {
            String[] later = GROUPS.subList(i + 1, GROUPS.size()).stream().map(ManagerArchitectureTest::in)
                    .toArray(String[]::new);
            noClasses().that().resideInAPackage(in(GROUPS.get(i))).should()
                    .dependOnClassesThat(resideInAnyPackage(later).or(resideInAnyPackage(ROOT))).check(MANAGER);
        }
        assertThat(MANAGER).extracting(JavaClass::getPackageName).allMatch(name -> name.equals(ROOT)
                || GROUPS.stream().anyMatch(group -> (name + '.').startsWith(ROOT + '.' + group + '.')));
    }

    @Test
    void packagesFormNoCycles() {
        slices().matching(ROOT + ".(**)").should().beFreeOfCycles().check(MANAGER);
    }

    /** Larger packages are hard to navigate. */
    @Test
    void packagesStaySmall() {
        Map<String, Long> files = MANAGER.stream()
                .filter(type -> type.isTopLevelClass() && !type.getSimpleName().equals("package-info"))
                .collect(Collectors.groupingBy(JavaClass::getPackageName, Collectors.counting()));
        assertThat(files).allSatisfy((name, count) -> assertThat(count).as(name).isLessThanOrEqualTo(MOST_FILES));
    }

    @Test
    void theStoreKnowsNobody() {
        classes().that().resideInAPackage(in("state.store")).should().onlyDependOnClassesThat(resideInAnyPackage(
                in("state.store"), "dev.mure.v1..", "dev.mure.features", "com.google.protobuf..", "org.pcollections..",
                "java.lang..", "java.util..", "org.jspecify.annotations..")).check(MANAGER);
    }

    @Test
    void whatDecidesIsPure() {
        classes().that().resideInAnyPackage(in("state.spec"), in("planning")).should()
                .onlyDependOnClassesThat(resideInAnyPackage(in("state"), in("planning"), "dev.mure.v1..",
                        "dev.mure.features", "dev.mure.node", "dev.mure.node.registry", "dev.mure.node.template",
                        "dev.mure.spec",
                        "com.google.protobuf..", "java.lang..", "java.math..", "java.util..", "java.time..",
                        "org.jspecify.annotations..").or(equivalentTo(StackLabel.class)))
                .check(MANAGER);
        noClasses().that().resideInAnyPackage(in("state.store"), in("state.spec"), in("planning")).should()
                .callMethod(System.class, "currentTimeMillis").orShould()
                .callMethod(System.class, "nanoTime").orShould()
                .dependOnClassesThat().haveFullyQualifiedName("java.time.Clock").orShould()
                .dependOnClassesThat().haveFullyQualifiedName("java.lang.Thread").orShould()
                .dependOnClassesThat().haveSimpleNameEndingWith("Random").orShould()
                .dependOnClassesThat()
                .resideInAnyPackage("java.util.concurrent..", "java.io..", "java.nio..", "java.net..")
                .check(MANAGER);
    }

    @Test
    void theVaultKnowsNoOtherPackage() {
        noClasses().that().resideInAPackage(in("replication.encryption")).should().dependOnClassesThat(
                resideInAnyPackage(ROOT + "..").and(resideOutsideOfPackage(in("replication.encryption"))))
                .check(MANAGER);
    }

    @Test
    void librariesStayInTheirRooms() {
        noClasses().that().resideOutsideOfPackage(in("replication.raft")).should()
                .dependOnClassesThat().resideInAPackage("org.apache.ratis..").check(MANAGER);
        noClasses().that().resideOutsideOfPackage(in("api.http")).should()
                .dependOnClassesThat().resideInAPackage("org.eclipse.jetty..").check(MANAGER);
        noClasses().that().resideOutsideOfPackage(in("api.metrics")).should()
                .dependOnClassesThat().resideInAPackage("io.prometheus..").check(MANAGER);
        noClasses().that().resideInAnyPackage(in("replication.leader"), in("replication.raft")).should()
                .dependOnClassesThat().resideInAPackage("io.grpc..").check(MANAGER);
    }

    private static String in(String name) {
        return ROOT + '.' + name + "..";
    }
}
