package dev.mure.agent.traffic.ports;

import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import java.util.ArrayDeque;
import java.util.Queue;

/**
 * Keeps what a client says before a task is there, until this is removed from the pipeline. Linux' own interface reads what came before the end of a
 * client's words, whether it was asked to or not.
 */
final class PreConnectBuffer extends ChannelInboundHandlerAdapter {

    private final Queue<Object> kept = new ArrayDeque<>();

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        kept.add(message);
    }

    @Override
    public void handlerRemoved(ChannelHandlerContext context) {
        if (!kept.isEmpty()) {
            kept.forEach(context::fireChannelRead);
            kept.clear();
            context.fireChannelReadComplete();
        }
    }
}
