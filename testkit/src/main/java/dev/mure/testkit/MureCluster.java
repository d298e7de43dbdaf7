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
 * Gives tests a real cluster, as parameters: a {@link LocalCluster} to break it, and a {@link MureClient} that reaches it over gRPC.
 *
 * <p>
 * On a class it is one cluster for all of its tests, which then run one after the other; before each it is healed and what is dead is
 * started, while services stay. On a method it is that test's own. Of a test that fails the logs are kept; all else is gone afterwards.
 */
@Documented
@Inherited
@Target({ElementType.TYPE, ElementType.METHOD})
@Retention(RetentionPolicy.RUNTIME)
@ExtendWith(ClusterExtension.class)
@Execution(ExecutionMode.SAME_THREAD)
public @interface MureCluster {

    /** They are named {@code m1}, {@code m2} … */
    int managers() default 3;

    /** They are named {@code a1}, {@code a2} … and run tasks as plain processes. */
    int agents() default 1;
}
