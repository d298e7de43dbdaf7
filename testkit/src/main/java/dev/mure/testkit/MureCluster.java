package dev.mure.testkit;

import dev.mure.client.MureClient;
import dev.mure.lab.LocalCluster;
import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/**
 * Provides tests with a real cluster, as parameters: a {@link LocalCluster} to inject faults, and a {@link MureClient}
 * that connects over gRPC.
 *
 * <p>
 * On a class, all tests share one cluster and run sequentially. Before each test, faults are healed and dead nodes are
 * restarted; services remain. On a method, the test gets its own cluster. The logs of a failed test are retained, and
 * everything else is deleted afterwards.
 */
@Documented
@Inherited
@Target({ElementType.TYPE, ElementType.METHOD})
@Retention(RetentionPolicy.RUNTIME)
@ExtendWith(ClusterExtension.class)
@Execution(ExecutionMode.SAME_THREAD)
public @interface MureCluster {

    /** Number of managers, named {@code m1}, {@code m2} and so on. */
    int managers() default 3;

    /** Number of agents, named {@code a1}, {@code a2} and so on. They run tasks as plain processes. */
    int agents() default 1;
}
