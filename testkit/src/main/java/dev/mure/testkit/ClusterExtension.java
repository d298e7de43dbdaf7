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

/** What {@link MureCluster} does. Uses only what JUnit 5 and 6 both have. */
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
        wanted(context).ifPresent(wanted -> start(wanted, context));
    }

    @Override
    public void beforeEach(ExtensionContext context) {
        wanted(context).ifPresentOrElse(wanted -> start(wanted, context),
                () -> find(LocalCluster.class, context).ifPresent(shared -> {
                    shared.heal();
                    shared.restore();
                }));
    }

    @Override
    public void afterEach(ExtensionContext context) {
        end(context);
    }

    @Override
    public void afterAll(ExtensionContext context) {
        end(context);
    }

    @Override
    public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
        Class<?> type = parameter.getParameter().getType();
        return type == LocalCluster.class || type == MureClient.class;
    }

    @Override
    public Object resolveParameter(ParameterContext parameter, ExtensionContext context) {
        return find(parameter.getParameter().getType(), context).orElseThrow(() -> new ParameterResolutionException(
                "the cluster has not started yet: take it as a parameter of a test or of a @BeforeAll method"));
    }

    private static Optional<MureCluster> wanted(ExtensionContext context) {
        return AnnotationSupport.findAnnotation(context.getElement(), MureCluster.class);
    }

    private static void start(MureCluster wanted, ExtensionContext context) {
        LocalCluster cluster = Lab.start(wanted.managers(), wanted.agents());
        context.getStore(NAMESPACE).put(LocalCluster.class, cluster);
        context.getStore(NAMESPACE).put(MureClient.class,
                MureClient.connect(cluster.certificate(), cluster.endpoints()));
    }

    /** That of the test, or else of the nearest class around it. */
    private static <T> Optional<T> find(Class<T> type, ExtensionContext context) {
        return Optional.ofNullable(context.getStore(NAMESPACE).get(type, type));
    }

    /** Closes what was started for just this class or test: a store removes nothing from those around it. */
    private static void end(ExtensionContext context) {
        Optional<LocalCluster> used = find(LocalCluster.class, context);
        LocalCluster own = context.getStore(NAMESPACE).remove(LocalCluster.class, LocalCluster.class);
        MureClient client = context.getStore(NAMESPACE).remove(MureClient.class, MureClient.class);
        try (own; client) {
            used.ifPresent(cluster -> context.getExecutionException()
                    .ifPresent(failure -> KeptLogs.attach(cluster, context, failure)));
        }
    }
}
