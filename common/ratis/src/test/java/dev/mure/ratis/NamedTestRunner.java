package dev.mure.ratis;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import org.junit.platform.engine.FilterResult;
import org.junit.platform.engine.discovery.ClassNameFilter;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.engine.support.descriptor.MethodSource;
import org.junit.platform.launcher.PostDiscoveryFilter;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;
import org.junit.platform.launcher.listeners.TestExecutionSummary;

/**
 * Runs tests one after the other for the script {@code check-edits}, whatever their tags:
 * {@code NamedTestRunner TEST_CLASSES RESULTS CLASS#METHOD...}. Appends a line with each test's name and outcome to the
 * file of results.
 */
public final class NamedTestRunner {

    /** These errors show that code calls what the omitted edit adds, and say nothing about the edit's defect. */
    private static final Pattern LINKAGE_ERROR = Pattern
            .compile("java\\.lang\\.(NoSuchMethod|NoSuchField|NoClassDefFound|AbstractMethod|IllegalAccess)Error");

    private NamedTestRunner() {}

    public static void main(String[] args) throws IOException {
        for (String test : List.of(args).subList(2, args.length)) {
            System.out.println("=== " + test);
            Files.writeString(Path.of(args[1]), test + " " + run(Path.of(args[0]), test) + "\n",
                    StandardOpenOption.CREATE, StandardOpenOption.APPEND);
        }
        // A failed test may have left threads or shutdown hooks that never end.
        Runtime.getRuntime().halt(0);
    }

    /** Returns the outcome. A parameterized test fails if any invocation does. */
    private static String run(Path testClasses, String test) {
        String[] name = test.split("#", 2);
        PostDiscoveryFilter byMethod = descriptor -> FilterResult.includedIf(descriptor.getSource()
                .filter(source -> source instanceof MethodSource method && method.getMethodName().equals(name[1]))
                .isPresent());
        SummaryGeneratingListener listener = new SummaryGeneratingListener();
        LauncherFactory.create().execute(LauncherDiscoveryRequestBuilder.request()
                .selectors(DiscoverySelectors.selectClasspathRoots(Set.of(testClasses)))
                .filters(ClassNameFilter.includeClassNamePatterns(".*\\." + Pattern.quote(name[0])), byMethod)
                .configurationParameter("junit.jupiter.extensions.autodetection.enabled", "true").build(), listener);

        TestExecutionSummary summary = listener.getSummary();
        StringWriter failures = new StringWriter();
        summary.getFailures().forEach(failure -> failure.getException().printStackTrace(new PrintWriter(failures)));
        System.out.print(failures);
        if (LINKAGE_ERROR.matcher(failures.toString()).find()) {
            return "has a linkage error";
        }
        if (summary.getTestsFailedCount() > 0) {
            return "fails";
        }
        if (summary.getContainersFailedCount() > 0) {
            return "has a failing class fixture";
        }
        long passed = summary.getTestsSucceededCount();
        return passed > 0 && passed == summary.getTestsFoundCount() ? "passes" : "does not run";
    }
}
