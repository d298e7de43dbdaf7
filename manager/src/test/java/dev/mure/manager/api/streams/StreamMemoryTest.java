package dev.mure.manager.api.streams;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.manager.state.limits.Limits;
import dev.mure.v1.TaskOutput;
import io.grpc.Status;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class StreamMemoryTest {

    private static final TaskOutput MESSAGE = TaskOutput.getDefaultInstance();

    private long nowNanos;
    private final StreamMemory memory = new StreamMemory(10L * Limits.FLOW_CONTROL_WINDOW_BYTES, () -> nowNanos);
    private final List<String> disconnected = new ArrayList<>();

    private List<StreamMemory.Hold> clientWithMessages(String name, int count) {
        StreamMemory.Client client = memory.newClient(error -> {
            assertThat(error.getStatus().getCode()).isEqualTo(Status.Code.RESOURCE_EXHAUSTED);
            disconnected.add(name);
        });
        return Stream.generate(() -> client.holdMessage(MESSAGE)).limit(count).toList();
    }

    @Test
    void deliveredMessagesFreeTheirMemory() {
        for (int i = 0; i < 5; i++) {
            clientWithMessages("reader", 10).forEach(StreamMemory.Hold::close);
        }
        assertThat(disconnected).isEmpty();
    }

    @Test
    void clientsThatHaveStoppedReadingGoFirstAndOnlyAsFarAsNecessary() {
        var _ = clientWithMessages("stalled", 1);
        var _ = clientWithMessages("stalled on more", 2);
        List<StreamMemory.Hold> slow = clientWithMessages("slow", 4);
        nowNanos = Limits.RESPONSE_STALL.toNanos();
        slow.getFirst().close();

        var _ = clientWithMessages("new", 6);

        assertThat(disconnected).containsExactly("stalled on more");
    }

    @Test
    void otherwiseTheLargestGoesAndIsCountedOnce() {
        List<StreamMemory.Hold> large = clientWithMessages("large", 8);
        var _ = clientWithMessages("small", 3);
        large.forEach(StreamMemory.Hold::close);
        var _ = clientWithMessages("too large", 8);

        assertThat(disconnected).containsExactly("large", "too large");
    }

    @Test
    void quietStreamsCountToo() {
        StreamMemory.Client follower = memory.newClient(_ -> disconnected.add("follower"));
        for (int i = 0; i <= 10 * Limits.FLOW_CONTROL_WINDOW_BYTES / StreamMemory.STREAM_BYTES; i++) {
            assertThat(disconnected).isEmpty();
            var _ = follower.holdStream();
        }
        assertThat(disconnected).containsExactly("follower");
    }
}
