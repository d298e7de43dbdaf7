package dev.mure.manager.api.dispatcher;

import static dev.mure.manager.planning.images.ImageScenario.digest;
import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.manager.planning.images.PushedImages;
import dev.mure.v1.AgentMessage;
import dev.mure.v1.Heartbeat;
import dev.mure.v1.ImageContent;
import dev.mure.v1.ImageInventory;
import dev.mure.v1.ManagerMessage;
import dev.mure.v1.Mutation;
import dev.mure.v1.NodeObservations;
import dev.mure.v1.ReportRequest;
import dev.mure.v1.TaskState;
import java.util.List;
import org.junit.jupiter.api.Test;

class SessionImagesTest extends DispatcherFixture {

    private static AgentMessage heartbeat(String... digests) {
        return AgentMessage.newBuilder().setHeartbeat(Heartbeat.newBuilder()
                .setImages(ImageInventory.newBuilder().addAllDigests(List.of(digests)).setFreeBytes(1))).build();
    }

    private void push(int version, String keeper) {
        ImageContent content = ImageContent.newBuilder().setDigest(digest(version)).build();
        state.apply(
                Mutation.newBuilder().setPutObject(PushedImages.newVersion("app:" + version, content, List.of(keeper)))
                        .build());
    }

    /** Waits until everything that the agent has sent is committed, and expects no other message. */
    private static void flush(FakeAgent agent, long sequence) throws InterruptedException {
        agent.report(sequence, "unknown", TaskState.TASK_STATE_RUNNING);
        assertThat(agent.next().getStatusAck().getSequence()).isEqualTo(sequence);
    }

    @Test
    void sendsTheRetainedImagesOnChangeAndRecordsTheInventory() throws InterruptedException {
        try (FakeAgent agent = new FakeAgent(channel).hello("n1")) {
            agent.awaitWelcome();
            push(1, "n1");
            push(2, "n2");
            agent.send(heartbeat(digest(2), digest(3)));
            assertThat(agent.next().getRetainedImages().getDigestsList()).as("its own, and one whose keeper is gone")
                    .containsExactly(digest(1), digest(2));
            flush(agent.heartbeat(), 1);
            assertThat(state.current().node("n1").orElseThrow().getImages().getStoredList()).containsExactly(digest(2));

            state.apply(Mutation.newBuilder().setRemoveObject(PushedImages.id("app:1", digest(1))).build());
            assertThat(agent.heartbeat().next().getRetainedImages().getDigestsList()).containsExactly(digest(2));

            ManagerMessage released = agent.send(heartbeat()).next();
            assertThat(released.hasRetainedImages()).isTrue();
            assertThat(released.getRetainedImages().getDigestsList()).isEmpty();
            flush(agent, 2);
            assertThat(state.current().node("n1").orElseThrow().getImages().getStoredList()).isEmpty();
        }
    }

    @Test
    void sendsNothingInAClusterWithoutImages() throws InterruptedException {
        try (FakeAgent agent = new FakeAgent(channel).hello("n1")) {
            agent.awaitWelcome();
            flush(agent.send(heartbeat()), 1);
            assertThat(reportRequests).flatMap(ReportRequest::getObservedList).noneMatch(NodeObservations::hasImages);
        }
    }
}
