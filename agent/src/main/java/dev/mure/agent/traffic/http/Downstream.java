package dev.mure.agent.traffic.http;

import dev.mure.agent.traffic.connections.DeliveryTimer;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.codec.http.HttpResponse;

/** The client's side of an exchange: an HTTP/1 connection or an HTTP/2 stream. Runs on its event loop. */
abstract class Downstream extends ChannelInboundHandlerAdapter {
    final InboundConnection connection;
    final Channel channel;
    /** Set by the exchange while one is in progress, and by this handler otherwise. */
    final DeliveryTimer timer;

    Downstream(InboundConnection connection, Channel channel) {
        this.connection = connection;
        this.channel = channel;
        timer = connection.newTimer(channel, this::onTimeout);
    }

    abstract void onTimeout();

    /** Applies backpressure to the request's body. */
    abstract void setReading(boolean reading);

    /** Adds the headers that the protocol needs to a final response. */
    abstract void prepareResponse(HttpResponse response);

    /** Continues after the last part of the response was written. */
    abstract void onResponseEnd(ChannelFuture written);

    /** Ends a response in a way that the client cannot mistake for a complete one. */
    abstract void abort();

    /** Aborts a response that its task has cut short, after the client has received what was written. */
    abstract void abortAfterDelivery();

    /** Exchanges raw bytes from now on, after an upgrade. */
    abstract void switchToRawBytes();
}
