package dev.mure.testkit;

import dev.mure.client.MureClient;
import dev.mure.lab.Lab;
import dev.mure.lab.LocalCluster;
import java.util.Optional;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolutionException;
import org.junit.jupiter.api.extension.ParameterResolver;
import org.junit.platform.commons.support.AnnotationSupport;

/** Implements {@link MureCluster}. Uses only the API that JUnit 5 and 6 share. */
final class ClusterExtension
        implements
            BeforeAllCallback,
            BeforeEachCallback,
            AfterEachCallback,
            AfterAllCallback,
            ParameterResolver {

    private static final ExtensionContext.Namespace NAMESPACE = ExtensionContext.Namespace.create(MureCluster.class);

    @Override
    public void beforeAll(ExtensionContext context) {
        findAnnotation(context).ifPresent(annotation -> start(annotation, context));
    }

    @Override
    public void beforeEach(ExtensionContext context) {
        findAnnotation(context).ifPresentOrElse(annotation -> start(annotation, context),
                () -> find(LocalCluster.class, context).ifPresent(shared -> {
                    shared.heal();
                    shared.restore();
                }));
    }

    @Override
    public void afterEach(ExtensionContext context) {
        stop(context);
    }

    @Override
    public void afterAll(ExtensionContext context) {
        stop(context);
    }

    @Override
    public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
        Class<?> type = parameter.getParameter().getType();
        return type == LocalCluster.class || type == MureClient.class;
    }

    @Override
    public Object resolveParameter(ParameterContext parameter, ExtensionContext context) {
        return find(parameter.getParameter().getType(), context).orElseThrow(() -> new ParameterResolutionException(
                "the cluster has not started yet: declare it as a parameter of a test or of a @BeforeAll method"));
    }

    private static Optional<MureCluster> findAnnotation(ExtensionContext context) {
        return AnnotationSupport.findAnnotation(context.getElement(), MureCluster.class);
    }

    private static void start(MureCluster annotation, ExtensionContext context) {
        LocalCluster cluster = Lab.start(annotation.managers(), annotation.agents());
        context.getStore(NAMESPACE).put(LocalCluster.class, cluster);
        context.getStore(NAMESPACE).put(MureClient.class,
                MureClient.connect(cluster.certificate(), cluster.endpoints()));
    }

    /** Returns the test's own instance, or else that of the nearest enclosing class. */
    private static <T> Optional<T> find(Class<T> type, ExtensionContext context) {
        return Optional.ofNullable(context.getStore(NAMESPACE).get(type, type));
    }

    /** Closes only what was started for this class or test: a store never removes entries from its parents. */
    private static void stop(ExtensionContext context) {
        Optional<LocalCluster> used = find(LocalCluster.class, context);
        LocalCluster own = context.getStore(NAMESPACE).remove(LocalCluster.class, LocalCluster.class);
        MureClient client = context.getStore(NAMESPACE).remove(MureClient.class, MureClient.class);
        try (own; client) {
            used.ifPresent(cluster -> context.getExecutionException()
                    .ifPresent(failure -> FailureLogs.attach(cluster, context, failure)));
        }
    }
}
