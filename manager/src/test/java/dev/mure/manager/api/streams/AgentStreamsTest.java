package dev.mure.manager.api.streams;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.manager.api.common.FakeState;
import dev.mure.v1.AgentResponse;
import dev.mure.v1.Task;
import io.grpc.Context;
import io.grpc.Status;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class AgentStreamsTest {

    @Test
    void abortsAConnectionAfterTheClientsCallWasCancelled() throws Exception {
        List<String> aborted = new ArrayList<>();
        AgentStreams streams = new AgentStreams("m1", new FakeState(), (_, query, _) -> {
            // Like a call to the manager that holds the agent's session.
            if (Context.current().isCancelled()) {
                throw Status.CANCELLED.asException();
            }
            aborted.add(query.getAbortConnection());
            return AgentResponse.getDefaultInstance();
        }, () -> "stream");
        Context.CancellableContext clientCall = Context.current().withCancellation();
        clientCall.close();

        clientCall.call(() -> {
            streams.abortConnection(Task.getDefaultInstance(), "stream");
            return null;
        });

        assertThat(aborted).containsExactly("stream");
    }
}
