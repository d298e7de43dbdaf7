package dev.mure.agent.traffic.ports;

import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import java.util.ArrayDeque;
import java.util.Queue;

/**
 * Buffers a client's data until a task is connected and this handler is removed from the pipeline. When a client
 * half-closes, the epoll transport reads all pending data even if auto-read is off.
 */
final class PreConnectBuffer extends ChannelInboundHandlerAdapter {

    private final Queue<Object> buffered = new ArrayDeque<>();

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        buffered.add(message);
    }

    @Override
    public void handlerRemoved(ChannelHandlerContext context) {
        if (!buffered.isEmpty()) {
            buffered.forEach(context::fireChannelRead);
            buffered.clear();
            context.fireChannelReadComplete();
        }
    }
}
