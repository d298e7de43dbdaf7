package dev.mure.cli;

import static com.tngtech.archunit.core.domain.JavaCall.Predicates.target;
import static com.tngtech.archunit.core.domain.properties.HasReturnType.Predicates.rawReturnType;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;

import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import org.junit.jupiter.api.Test;

/**
 * Checks the package dependencies within the CLI, and the libraries that it must not load: each library adds startup
 * time.
 */
class CliArchitectureTest {
    private static final JavaClasses CLASSES =
            new ClassFileImporter().withImportOption(new ImportOption.DoNotIncludeTests())
                    .importPackages("dev.mure.cli");

    @Test
    void usesOnlyFewLibraries() {
        classes().should().onlyDependOnClassesThat()
                .resideInAnyPackage("dev.mure.cli..", "dev.mure.backup", "dev.mure.docker..", "dev.mure.features",
                        "dev.mure.compose..", "dev.mure.node", "dev.mure.spec..",
                        "dev.mure.node.firewall", "dev.mure.node.registry", "dev.mure.node.template", "dev.mure.v1",
                        "dev.mure.lab..", "dev.mure.client.transport", "dev.mure.client.outcome",
                        "com.google.protobuf",
                        "com.google.gson.stream", "com.google.gson", "org.apache.commons.compress.archivers.tar",
                        "org.apache.commons.compress.compressors.zstandard", "picocli",
                        "org.jspecify..", "java..", "javax.crypto.spec", "javax.net.ssl", "javax.security.auth.x500",
                        "com.sun.net.httpserver")
                .check(CLASSES);
    }

    @Test
    void loadsYamlOnlyForStacks() {
        noClasses().that().resideOutsideOfPackage("dev.mure.cli.command.stack").should().dependOnClassesThat()
                .resideInAPackage("dev.mure.compose..").check(CLASSES);
    }

    @Test
    void loadsTarAndJsonTreesOnlyForImages() {
        noClasses().that().resideOutsideOfPackage("dev.mure.cli.command.image").should().dependOnClassesThat()
                .resideInAnyPackage("org.apache.commons..", "com.google.gson").check(CLASSES);
    }

    @Test
    void loadsTheHttpServerOnlyForTheWebUi() {
        noClasses().that().resideOutsideOfPackage("dev.mure.cli.command.ui").should().dependOnClassesThat()
                .resideInAPackage("com.sun.net.httpserver").check(CLASSES);
    }

    @Test
    void loadsTheLabOnlyForLabCommands() {
        noClasses().that().resideOutsideOfPackage("..command.lab..").and().doNotBelongToAnyOf(ClientTraining.class)
                .should().dependOnClassesThat().resideInAPackage("dev.mure.lab..")
                .orShould().dependOnClassesThat().belongToAnyOf(ClientTraining.class)
                .because("only the training, which no command loads, may use it too").check(CLASSES);
        noClasses().should().callMethodWhere(target(rawReturnType("dev.mure.client.MureClient")))
                .because("that client needs gRPC, and is not on the class path").check(CLASSES);
    }

    @Test
    void theSharedTransportUsesNeitherGrpcNorSelectors() {
        JavaClasses transport = new ClassFileImporter().withImportOption(new ImportOption.DoNotIncludeTests())
                .importPackages("dev.mure.client.transport", "dev.mure.client.outcome");
        classes().should().onlyDependOnClassesThat()
                .resideInAnyPackage("dev.mure.client.transport", "dev.mure.client.outcome", "dev.mure.v1",
                        "com.google.protobuf",
                        "com.google.gson.stream", "org.jspecify..", "java..")
                .check(transport);
        noClasses().should().dependOnClassesThat()
                .haveNameMatching("java\\.net\\.http\\..*|java\\.nio\\.channels\\.Selector|.*Grpc(\\$.*)?")
                .check(transport);
    }

    @Test
    void hasNoCycles() {
        slices().matching("dev.mure.cli.(**)").should().beFreeOfCycles().check(CLASSES);
    }

    @Test
    void formattingDoesNotDependOnItsCallers() {
        noClasses().that().resideInAPackage("dev.mure.cli.format..").should().dependOnClassesThat()
                .resideInAnyPackage("dev.mure.cli.command..", "dev.mure.cli.connect..", "dev.mure.cli.progress..",
                        "dev.mure.cli.process..")
                .check(CLASSES);
    }
}
