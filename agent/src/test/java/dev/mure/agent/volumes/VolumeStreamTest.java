package dev.mure.agent.volumes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.mure.agent.runtime.FakeRuntime;
import dev.mure.agent.traffic.tunnel.TunnelStream;
import dev.mure.v1.VolumeFrame;
import dev.mure.v1.VolumeOrder;
import dev.mure.v1.VolumePassRequest;
import dev.mure.v1.VolumePassStarted;
import dev.mure.v1.VolumeResult;
import dev.mure.v1.VolumeStreamRequest;
import dev.mure.v1.VolumeSupport;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests who may read a volume, and how streams and their programs end. */
@Tag("long")
@Tag("volumes")
class VolumeStreamTest extends VolumeTestBase {

    private static final VolumeStreamRequest REQUEST =
            VolumeStreamRequest.newBuilder().setOperationId(OPERATION).setVolume(VOLUME).build();

    @Test
    void admitsOnlyTheOrderedNodeVolumeAndOperation() throws Exception {
        AgentNode source = node("source");
        AgentNode target = node("target");
        source.fill("echo one > file");
        source.host().create("other", Map.of());
        assertRefused(target, source, REQUEST);

        source.apply(serve(target));
        assertRefused(node("third"), source, REQUEST);
        assertRefused(target, source, REQUEST.toBuilder().setVolume("other").build());
        assertRefused(target, source, REQUEST.toBuilder().setOperationId("other").build());
        target.succeed(pull(source, false));

        source.apply();
        VolumeResult result = target.execute(pull(source, false));
        assertThat(result.getError()).startsWith("cannot read volume db from node source")
                .endsWith(AgentVolumes.NO_ORDER);
        assertThat(result.getRetryable()).isTrue();
    }

    private static void assertRefused(AgentNode reader, AgentNode source, VolumeStreamRequest request) {
        assertThatThrownBy(() -> reader.tunnel.proxy.connectToVolume(source.source(), request).get())
                .hasRootCauseMessage(AgentVolumes.NO_ORDER);
    }

    @Test
    void aReaderVerifiesItsPeer() throws Exception {
        AgentNode other = node("other");
        AgentNode target = node("target");
        other.apply(serve(target));

        assertThatThrownBy(() -> target.tunnel.proxy
                .connectToVolume(other.source().toBuilder().setNodeId("source").build(), REQUEST).get())
                .hasMessageContaining("node other answers at");
    }

    @Test
    void aWithdrawalEndsAStreamAndItsDaemon() throws Exception {
        AgentNode source = node("source");
        AgentNode target = node("target");
        source.fill("echo one > file");
        source.apply(serve(target));
        try (VolumeChannel channel = startDaemon(source, target)) {
            source.apply();

            // The source sees the stream end too, and its report of that may arrive before the close.
            assertThatThrownBy(() -> channel.receiveOutput(OutputStream.nullOutputStream()))
                    .hasMessageContainingAll("node source: ", "its agent closed the connection");
            await().until(() -> !isDaemonRunning());
        }
    }

    @Test
    void aNodeWithoutASessionStopsServingUntilItHasOrdersAgain() throws Exception {
        sessionTimeout = Duration.ofMillis(50);
        AgentNode source = node("source");
        AgentNode target = node("target");
        source.fill("echo one > file");
        VolumeOrder serve = serve(target);
        source.apply(serve);
        try (VolumeChannel channel = startDaemon(source, target)) {
            source.volumes.onSessionEnded();

            assertThatThrownBy(() -> channel.receiveOutput(OutputStream.nullOutputStream()))
                    .hasMessageContaining("closed the connection");
        }
        assertRefused(target, source, REQUEST);
        source.apply(serve);
        target.succeed(pull(source, false));
    }

    private VolumeChannel startDaemon(AgentNode source, AgentNode target) throws Exception {
        VolumeChannel channel =
                new VolumeChannel(target.tunnel.proxy.connectToVolume(source.source(), REQUEST).get(), "source",
                        TIMEOUT);
        channel.send(
                VolumeFrame.newBuilder()
                        .setPass(VolumePassRequest.newBuilder().setKind(VolumePassRequest.Kind.STOPPED)));
        channel.receive(VolumeFrame.KindCase.STARTED);
        channel.receiveOutput(OutputStream.nullOutputStream());
        channel.send(VolumeFrame.newBuilder().setRsync(true));
        channel.receive(VolumeFrame.KindCase.DATA);
        assertThat(isDaemonRunning()).isTrue();
        return channel;
    }

    private boolean isDaemonRunning() {
        return ProcessHandle.current().descendants()
                .anyMatch(process -> process.info().commandLine().orElse("").contains("--config=" + directory));
    }

    @Test
    void aSilentSourceTimesOut() throws Exception {
        peerTimeout = Duration.ofMillis(300);
        AgentNode source = node("source");
        source.tunnel.proxy.acceptVolumeStreams((_, _, _) -> Optional.empty());

        VolumeResult result = node("target").execute(pull(source, false));

        assertThat(result.getError()).isEqualTo("lost the connection to node source: no response within 300ms");
        assertThat(result.getRetryable()).isTrue();
    }

    @Test
    void aSourcesListDeletesNothingOutsideTheMirror() throws Exception {
        AgentNode source = node("source");
        AgentNode target = node("target");
        Path outside = Files.createDirectories(directory.resolve("outside/sub"));
        source.fill("mkdir replaced; ln -s " + outside.getParent() + " link");
        source.apply(serve(target));
        target.succeed(pull(source, false));
        Path relative = target.mirror().relativize(outside);
        String list = String.join("\0", "1 " + outside, "1 " + relative, "1 ./" + relative, "1 ./link/", "1 ./link/sub",
                "1 ./replaced", "");
        source.tunnel.proxy.acceptVolumeStreams((_, _, stream) -> {
            var _ = ToolProcess.background(() -> {
                try (VolumeChannel channel = new VolumeChannel(stream, "target", TIMEOUT)) {
                    channel.receive(VolumeFrame.KindCase.PASS);
                    channel.send(VolumeFrame.newBuilder().setStarted(VolumePassStarted.getDefaultInstance()));
                    channel.send(VolumeFrame.newBuilder().setData(ByteString.copyFromUtf8(list)));
                    channel.send(VolumeFrame.newBuilder().setExitCode(0));
                    return channel.receive(VolumeFrame.KindCase.RSYNC);
                }
            });
            return Optional.empty();
        });

        assertThat(target.execute(pull(source, false)).getError()).startsWith("lost the connection");

        assertThat(target.mirror().resolve("replaced")).doesNotExist();
        assertThat(outside).isDirectory();
    }

    @Test
    void aWriterWaitsForItsReader() throws Exception {
        int chunks = 1024;
        AgentNode source = node("source");
        CompletableFuture<TunnelStream> accepted = new CompletableFuture<>();
        source.tunnel.proxy.acceptVolumeStreams((_, _, stream) -> {
            accepted.complete(stream);
            return Optional.empty();
        });
        try (TunnelStream sender = node("target").tunnel.proxy.connectToVolume(source.source(), REQUEST).get()) {
            AtomicInteger sent = new AtomicInteger();
            Future<Integer> writer = ToolProcess.background(() -> {
                while (sent.get() < chunks) {
                    sender.write(new byte[64 << 10]);
                    sent.incrementAndGet();
                }
                return chunks;
            });
            assertThatThrownBy(() -> writer.get(1500, TimeUnit.MILLISECONDS)).isInstanceOf(TimeoutException.class);
            assertThat(sent.get()).isLessThan(chunks / 2);

            accepted.get().input(TIMEOUT).skipNBytes((long) chunks << 16);
            assertThat(writer.get()).isEqualTo(chunks);
        }
    }

    @Test
    void programsAndTheirChildrenDieWithTheAgent() throws Exception {
        Process agent = new ProcessBuilder(Path.of(System.getProperty("java.home"), "bin/java").toString(), "-cp",
                System.getProperty("java.class.path"), ToolStarter.class.getName(), directory.toString()).start();
        try {
            await().atMost(TIMEOUT).until(() -> Files.exists(directory.resolve("started")));
            List<ProcessHandle> programs = agent.descendants().toList();
            assertThat(programs).hasSizeGreaterThanOrEqualTo(3);

            agent.destroyForcibly();

            // A zombie has no command.
            await().until(() -> programs.stream().allMatch(program -> program.info().command().isEmpty()));
        } finally {
            agent.destroyForcibly();
        }
    }

    /** Stands for an agent that runs a program with a child. */
    static final class ToolStarter {

        private ToolStarter() {}

        static void main(String[] args) throws Exception {
            ToolProcess.run(Path.of(args[0]), "sh", "-c", "sleep 100 & : > started; wait");
        }
    }

    @Test
    void noticesToolsThatAreInstalledLater() throws Exception {
        Path bin = Files.createDirectory(directory.resolve("bin"));
        searchPath = bin.toString();
        AgentNode node = node("node");
        assertThat(node.volumes.support().getProblem())
                .isEqualTo("rsync is not installed: install rsync 3.2.3 or later");
        assertThat(node.execute(pull(node, false)).getError()).isEqualTo(node.volumes.support().getProblem());

        sh(bin, "printf '#!/bin/sh\\necho rsync  version 3.1.3  protocol version 31' > rsync; chmod +x rsync");
        assertThat(node.volumes.support().getProblem()).isEqualTo("setpriv is not installed: install util-linux");
        sh(bin, "for name in setpriv find sed comm; do ln -s $(command -v $name) .; done");
        assertThat(node("unused").volumes.support().getProblem()).as("starts no program").isEmpty();
        assertThat(node.volumes.support().getProblem()).isEqualTo("rsync 3.1.3 is too old: install 3.2.3 or later");
        sh(bin, "ln -sf $(command -v rsync) rsync; printf '#!/bin/sh\\necho restic 0.12.1' > restic; chmod +x restic");
        assertThat(node.volumes.support()).isEqualTo(VolumeSupport.getDefaultInstance());
        assertThat(node.execute(backup(node)).getError())
                .isEqualTo("restic 0.12.1 is too old: install 0.14.0 or later");
        sh(bin, "printf '#!/bin/sh\\necho restic 0.18.0 compiled with go1.24.1' > restic");
        assertThat(node.volumes.support().getRestic()).isTrue();

        assertThat(node("plain", new FakeRuntime()).volumes.support().getProblem()).contains("plain processes");
    }
}
