package dev.mure.manager.api.forwarding;

import io.grpc.ClientStreamTracer;
import io.grpc.Metadata;
import java.util.concurrent.atomic.AtomicBoolean;

/** Detects whether the request of one call may have left this process. */
public final class SentTracer extends ClientStreamTracer.Factory {

    private final AtomicBoolean messageSent = new AtomicBoolean();

    @Override
    public ClientStreamTracer newClientStreamTracer(ClientStreamTracer.StreamInfo info, Metadata headers) {
        return new ClientStreamTracer() {
            @Override
            public void outboundMessage(int sequence) {
                messageSent.set(true);
            }
        };
    }

    public boolean wasSent() {
        return messageSent.get();
    }
}
