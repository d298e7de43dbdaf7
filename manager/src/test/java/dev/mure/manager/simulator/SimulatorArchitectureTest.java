package dev.mure.manager.simulator;

import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaAccess;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.domain.JavaCodeUnit;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** Keeps the oracles independent: one that calls a planner's code shares that code's mistakes. */
class SimulatorArchitectureTest {
    private static final String SIMULATOR = "dev.mure.manager.simulator";
    /** Explanations are what a user sees, and a survey is what nodes report. */
    private static final String PLANNING = "dev.mure.manager.planning.(?!explain.|storage.location.VolumeSurvey).*";
    private static final String OPERATIONS = "dev.mure.manager.operations.*";
    private static final String ORACLES = ".*(Invariant|Oracle|Quiescence|Observed).*";
    private static final JavaClasses CLASSES = new ClassFileImporter().importPackages(SIMULATOR);

    @Test
    void noClassThatChecksAnInvariantUsesPlanningCode() {
        Set<JavaClass> checkers = new HashSet<>();
        CLASSES.get(Invariant.class).getMethod("check", boolean.class, String.class, Object[].class).getCallsOfSelf()
                .forEach(call -> checkers.add(call.getOriginOwner()));

        assertThat(checkers).contains(CLASSES.get(Quiescence.class), CLASSES.get(SimulatedShares.class));
        assertThat(checkers.stream().flatMap(checker -> checker.getDirectDependenciesFromSelf().stream()))
                .filteredOn(dependency -> dependency.getTargetClass().getName().matches(PLANNING)).isEmpty();
    }

    @Test
    void noOracleReachesADecisionThroughOtherClasses() {
        assertThat(decisionsReachedFrom(ORACLES)).isEmpty();
    }

    @Test
    void theOracleOfPlacementsUsesOnlyItsScenario() throws ClassNotFoundException {
        JavaClass test = new ClassFileImporter()
                .importClass(Class.forName("dev.mure.manager.planning.scheduler.PlacementHistoryTest"));

        assertThat(test.getDirectDependenciesFromSelf()).map(dependency -> dependency.getTargetClass().getName())
                .filteredOn(name -> name.matches(PLANNING)).allMatch(name -> name.contains("PlacementScenario"));
    }

    @Test
    void detectsAnIndirectCall() {
        assertThat(decisionsReachedFrom(SimulationTest.class.getName()))
                .anyMatch(call -> call.contains("Planners.inOrder"));
    }

    @Test
    void theTableListsEveryInvariantOnce() throws IOException {
        String page = Files.readString(Path.of("../docs/developers/simulator.md"));

        assertThat(Pattern.compile("(?m)^\\| `([A-Z_]+)` \\| (\\w+)").matcher(page).results()
                .map(row -> row.group(1) + " " + row.group(2).toUpperCase(Locale.ROOT)))
                .containsExactlyElementsOf(Arrays.stream(Invariant.values())
                        .map(invariant -> invariant + " " + invariant.exercisedBy()).toList());
    }

    private static List<String> decisionsReachedFrom(String classPattern) {
        Deque<JavaCodeUnit> remaining = new ArrayDeque<>();
        CLASSES.stream().filter(type -> type.getName().matches(classPattern))
                .forEach(type -> remaining.addAll(type.getCodeUnits()));
        Set<JavaCodeUnit> visited = new HashSet<>(remaining);
        List<String> calls = new ArrayList<>();
        while (!remaining.isEmpty()) {
            for (JavaAccess<?> access : remaining.remove().getAccessesFromSelf()) {
                String owner = access.getTargetOwner().getName();
                if (owner.matches(PLANNING) || owner.matches(OPERATIONS)) {
                    calls.add(access.getDescription());
                } else if (owner.startsWith(SIMULATOR)
                        && access.getTarget().resolveMember().orElse(null) instanceof JavaCodeUnit callee
                        && visited.add(callee)) {
                    remaining.add(callee);
                }
            }
        }
        return calls;
    }
}
