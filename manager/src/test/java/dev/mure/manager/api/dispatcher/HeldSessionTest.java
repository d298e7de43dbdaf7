package dev.mure.manager.api.dispatcher;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.features.FeatureLevel;
import dev.mure.v1.Assignment;
import dev.mure.v1.Hello;
import dev.mure.v1.NodeDescription;
import dev.mure.v1.TaskState;
import dev.mure.v1.VolumeSupport;
import io.grpc.Status;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the sessions of an agent that is older than the previous release. */
class HeldSessionTest extends DispatcherFixture {

    private FakeAgent connect(int level) {
        return new FakeAgent(channel).hello(Hello.newBuilder().setNodeId("n1")
                .setDescription(NodeDescription.newBuilder().setFeatureLevel(level).setTrafficAddress("n1:7375")
                        .setVolumeSupport(VolumeSupport.getDefaultInstance())));
    }

    @ParameterizedTest
    @ValueSource(ints = {0, FeatureLevel.MINIMUM - 1})
    void isToldOnceAndThenGetsOnlyTheTasksThatItHas(int level) throws Exception {
        createService("web");
        createTask("running", "n1");
        createTask("new", "n1");
        try (FakeAgent before = connect(FeatureLevel.MINIMUM)) {
            before.awaitWelcome();
            before.report(1, "running", TaskState.TASK_STATE_RUNNING);
            while (!before.next().hasStatusAck()) {
                // Skips the routes and the volume orders.
            }
        }

        try (FakeAgent told = connect(level)) {
            // The first release logs only the first failure after a welcome.
            assertThat(told.next().hasWelcome()).isTrue();
            Status status = told.awaitClosed();
            assertThat(status.getCode()).as("a code that every release retries").isEqualTo(Status.Code.UNAVAILABLE);
            assertThat(status.getDescription()).startsWith("this agent is too old for its managers");
        }

        try (FakeAgent held = connect(level)) {
            assertThat(held.awaitWelcome().getChangedList()).extracting(Assignment::getTaskId)
                    .containsExactly("running");
            held.report(1, "running", TaskState.TASK_STATE_RUNNING);
            assertThat(held.next().hasStatusAck()).as("no routes or volume orders").isTrue();
            assertThat(session("n1").getLostClockMillis()).isZero();
        }
    }
}
