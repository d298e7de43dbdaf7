package dev.mure.manager.operations.stack;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.events.TaskFailures;
import dev.mure.v1.ErrorReason;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DependencyOutageTest {

    private final StackScenario shop = new StackScenario().service("db", "db:1").service("web", "web:1", "db");

    @ParameterizedTest
    @CsvSource({"1,true", "0,false"})
    void failuresRecurOnlyWhileTheDependencyIsUp(int databases, boolean recurring) throws RejectedException {
        shop.deploySuccessfully().advance(60).updateManually("db", StackScenario.replicas(databases)).advance(60);
        String web = shop.storedService("web").getId();

        for (int i = 0; i < 3; i++) {
            Task running = shop.state().tasksOfService(web).stream()
                    .filter(task -> task.getStatus().getState() == TaskState.TASK_STATE_RUNNING).findAny()
                    .orElseThrow();
            shop.cluster.crash(running, ErrorReason.Code.NON_ZERO_EXIT);
            shop.advance(120);
        }

        assertThat(TaskFailures.of(shop.state(), web).getRecent().getAll().getRecurring()).isEqualTo(recurring);
    }
}
