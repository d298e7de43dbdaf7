package dev.mure.agent.traffic.connections;

import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.socket.DuplexChannel;
import io.netty.util.ReferenceCountUtil;
import java.nio.channels.ClosedChannelException;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * Relays data between a client and a task, with backpressure, until both have half-closed. If one fails, the other is
 * reset, so that a truncated stream is not mistaken for a complete one; a client first gets all that the task has sent.
 * Both channels must belong to one event loop, on which all methods run.
 */
public final class TcpRelay {

    private final Channel client;
    private final Channel task;
    private final boolean fromTunnel;
    private final CompletableFuture<Void> end = new CompletableFuture<>();
    private int openDirections = 2;
    private boolean taskEnded;
    /** True once the task can receive nothing more. The client's data is then discarded. */
    private boolean discarding;
    private boolean taskFailed;

    private TcpRelay(Channel client, Channel task, boolean fromTunnel) {
        this.client = client;
        this.task = task;
        this.fromTunnel = fromTunnel;
    }

    /**
     * Starts relaying. No data from either channel may have been read and discarded before.
     *
     * @return a future that completes when both sides have half-closed, leaving the channels open, and fails if the
     *     channels were closed
     */
    public static CompletableFuture<Void> between(Channel client, Channel task) {
        return new TcpRelay(client, task, false).start();
    }

    /** Like {@link #between}, for a client behind another agent. */
    public static CompletableFuture<Void> fromTunnel(Channel tunnel, Channel task) {
        return new TcpRelay(tunnel, task, true).start();
    }

    private CompletableFuture<Void> start() {
        client.pipeline().addLast(new FromClient());
        task.pipeline().addLast(new FromTask());
        task.config().setAutoClose(false); // A failed write must not discard a response that has yet to be read.
        if (client.isActive() && task.isActive()) {
            client.config().setAutoRead(task.isWritable());
            task.config().setAutoRead(client.isWritable());
        } else {
            abort(new ClosedChannelException());
        }
        return end;
    }

    private void forwardHalfClose(Channel destination, Consumer<Throwable> onFailure) {
        var _ = destination.writeAndFlush(openDirections == 1 ? HalfClose.LAST : HalfClose.END).addListener(written -> {
            if (!written.isSuccess()) {
                onFailure.accept(written.cause());
            } else if (--openDirections == 0 && !end.isDone() && !taskFailed) {
                client.pipeline().remove(FromClient.class);
                task.pipeline().remove(FromTask.class);
                task.config().setAutoClose(true);
                end.complete(null);
            }
        });
    }

    private void onWriteToTaskFailed() {
        discardClientData();
        if (taskEnded) {
            onTaskFailed();
        }
    }

    /** A client may read only after it has finished writing. */
    private void discardClientData() {
        discarding = true;
        client.config().setAutoRead(true);
    }

    private void onTaskFailed() {
        if (taskFailed || end.isDone()) {
            return;
        }
        taskFailed = true;
        discardClientData();
        ProxyChannels.reset(task);
        if (fromTunnel) {
            // The other agent reads to the end, tells from the frames whether the task has ended, and closes the tunnel.
            var _ = client.writeAndFlush(Unpooled.EMPTY_BUFFER).addListener(_ -> {
                var _ = ((DuplexChannel) client).shutdownOutput();
            });
        } else if (taskEnded) {
            DeliveryTimer.afterDelivery(client, () -> ProxyChannels.close(client));
        } else {
            DeliveryTimer.afterDelivery(client, () -> ProxyChannels.reset(client));
        }
    }

    private void abort(Throwable cause) {
        if (!end.isDone()) {
            end.completeExceptionally(cause);
            ProxyChannels.reset(client);
            ProxyChannels.reset(task);
        }
    }

    private final class FromClient extends ChannelInboundHandlerAdapter {

        private final ChannelFutureListener onWritten = written -> {
            if (!written.isSuccess()) {
                onWriteToTaskFailed();
            }
        };

        @Override
        public void channelRead(ChannelHandlerContext context, Object message) {
            if (discarding) {
                ReferenceCountUtil.release(message);
            } else if (message == HalfClose.END) {
                forwardHalfClose(task, _ -> onWriteToTaskFailed());
            } else {
                var _ = task.write(message).addListener(onWritten);
            }
        }

        @Override
        public void channelReadComplete(ChannelHandlerContext context) {
            task.flush();
        }

        @Override
        public void channelWritabilityChanged(ChannelHandlerContext context) {
            task.config().setAutoRead(client.isWritable());
        }

        @Override
        public void channelInactive(ChannelHandlerContext context) {
            abort(new ClosedChannelException());
        }

        @Override
        public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
            abort(cause);
        }
    }

    private final class FromTask extends ChannelInboundHandlerAdapter {

        @Override
        public void channelRead(ChannelHandlerContext context, Object message) {
            if (taskFailed) {
                ReferenceCountUtil.release(message);
            } else if (message != HalfClose.END) {
                var _ = client.write(message);
            } else if (discarding) {
                onTaskFailed(); // Once a write has reported a reset, a read reports only the end of the input.
            } else {
                taskEnded = true;
                forwardHalfClose(client, TcpRelay.this::abort);
            }
        }

        @Override
        public void channelReadComplete(ChannelHandlerContext context) {
            client.flush();
        }

        @Override
        public void channelWritabilityChanged(ChannelHandlerContext context) {
            client.config().setAutoRead(discarding || task.isWritable());
        }

        @Override
        public void channelInactive(ChannelHandlerContext context) {
            onTaskFailed();
        }

        @Override
        public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
            onTaskFailed();
        }
    }
}
