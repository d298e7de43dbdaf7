package dev.mure.agent.task.probe;

import dev.mure.agent.runtime.FailedCheck;
import dev.mure.agent.runtime.health.HealthCheckResult;
import dev.mure.node.Deadline;
import dev.mure.node.template.GoDuration;
import dev.mure.v1.ErrorReason.Code;
import dev.mure.v1.HealthProbe;
import java.io.EOFException;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetSocketAddress;
import java.net.ProtocolException;
import java.net.Proxy;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import org.apache.hc.core5.http.HttpException;
import org.apache.hc.core5.http.impl.io.AbstractMessageParser;
import org.apache.hc.core5.http.impl.io.SessionInputBufferImpl;
import org.apache.hc.core5.http.io.SessionInputBuffer;
import org.apache.hc.core5.http.message.BasicLineParser;
import org.apache.hc.core5.util.CharArrayBuffer;

/**
 * Performs one probe, on a connection of its own. The final status line decides, so the headers after it may be late or
 * malformed. Follows no redirect.
 */
final class ProbeClient {

    private static final int BUFFER_BYTES = 1 << 10;
    private static final int MAX_BYTES = 64 << 10;
    private static final Duration DISCARD_TIMEOUT = Duration.ofMillis(250);
    private static final Set<Integer> REDIRECTS = Set.of(301, 302, 303, 307, 308);
    /** The statuses with which programs reject a host: Django 400, Rails 403, and 421 as HTTP defines it. */
    private static final Set<Integer> HOST_REJECTIONS = Set.of(400, 403, 421);
    private static final HealthCheckResult PASSED = HealthCheckResult.passed("");

    private final Socket socket;
    private final InputStream in;
    private final SessionInputBuffer buffer = new SessionInputBufferImpl(BUFFER_BYTES);
    private Deadline deadline;

    private ProbeClient(Socket socket, Deadline deadline) throws IOException {
        this.socket = socket;
        this.in = new LimitedInput(socket.getInputStream());
        this.deadline = deadline;
    }

    /**
     * Probes the address. On a virtual thread, an interrupt ends the probe as a failure. A probe that passes has
     * output only if it got a redirect.
     *
     * @param timeout for the whole probe, however slowly the response arrives
     */
    static HealthCheckResult probe(HealthProbe probe, InetSocketAddress address, Duration timeout) {
        Deadline deadline = Deadline.after(timeout);
        try (Socket socket = new Socket(Proxy.NO_PROXY)) {
            socket.connect(address, remainingMillis(deadline));
            return probe.getHttpPath().isEmpty() ? PASSED : result(probe, new ProbeClient(socket, deadline).get(probe));
        } catch (SocketTimeoutException e) {
            return failure(probe, "no response within " + GoDuration.format(timeout));
        } catch (HttpException e) {
            return failure(probe, "the response is not HTTP/1.1");
        } catch (IOException e) {
            return failure(probe, String.valueOf(e.getMessage()));
        }
    }

    private static HealthCheckResult result(HealthProbe probe, int status) {
        if (REDIRECTS.contains(status)) {
            return HealthCheckResult.passed("the health probe gets a redirect, which passes even if the page is"
                    + " broken: " + describe(probe, withRequest(probe, status, "forces HTTPS or its domain")));
        }
        if (HOST_REJECTIONS.contains(status)) {
            String outcome = withRequest(probe, status, "checks the host");
            return new HealthCheckResult(Optional.of(new FailedCheck(outcome, "")), describe(probe, outcome),
                    probe.getHttpHost().isEmpty() ? Code.DEFAULT_PROBE_HOST_REJECTED : Code.PROBE_HOST_REJECTED);
        }
        return status >= 400 ? failure(probe, "status " + status) : PASSED;
    }

    /** Names the headers that may have caused a status. */
    private static String withRequest(HealthProbe probe, int status, String suspicion) {
        String response = "status " + status + " for Host: " + host(probe);
        return probe.getHttpHost().isEmpty()
                ? response + "; if the program " + suspicion + ", set --health-host"
                : response + " with X-Forwarded-Proto: https, as set by --health-host";
    }

    static HealthCheckResult failure(HealthProbe probe, String reason) {
        return HealthCheckResult.failed(new FailedCheck(reason, ""), describe(probe, reason));
    }

    private static String describe(HealthProbe probe, String outcome) {
        return (probe.getHttpPath().isEmpty() ? "TCP" : "GET " + probe.getHttpPath()) + " on port " + probe.getPort()
                + ": " + outcome;
    }

    /** The default is the Host header that a command inside the container would send. */
    private static String host(HealthProbe probe) {
        return probe.getHttpHost().isEmpty() ? "localhost:" + probe.getPort() : probe.getHttpHost();
    }

    /** Returns the final status. */
    private int get(HealthProbe probe) throws IOException, HttpException {
        socket.getOutputStream().write(("GET " + probe.getHttpPath() + " HTTP/1.1\r\nHost: " + host(probe)
                + (probe.getHttpHost().isEmpty() ? "" : "\r\nX-Forwarded-Proto: https")
                + "\r\nUser-Agent: mure-probe\r\nAccept: */*\r\nConnection: close\r\n\r\n")
                .getBytes(StandardCharsets.US_ASCII));
        int status = readStatus();
        while (status < 200) {
            AbstractMessageParser.parseHeaders(buffer, in, -1, -1, BasicLineParser.INSTANCE);
            status = readStatus();
        }
        discardRest();
        return status;
    }

    private int readStatus() throws IOException, HttpException {
        CharArrayBuffer line = new CharArrayBuffer(BUFFER_BYTES);
        buffer.readLine(line, in);
        return BasicLineParser.INSTANCE.parseStatusLine(line).getStatusCode();
    }

    /** Closing with unread data resets the connection, which many servers log as an error. */
    private void discardRest() {
        deadline = Deadline.after(DISCARD_TIMEOUT);
        try {
            in.transferTo(OutputStream.nullOutputStream());
        } catch (IOException _) {
            // The status has decided the probe.
        }
    }

    /** Never returns 0, which a socket takes for no timeout. */
    private static int remainingMillis(Deadline deadline) throws SocketTimeoutException {
        if (deadline.isExpired()) {
            throw new SocketTimeoutException();
        }
        return Math.clamp(deadline.remaining().toMillis(), 1, Integer.MAX_VALUE);
    }

    /** Enforces the deadline and the size limit, and fails at the end of the input. */
    private final class LimitedInput extends FilterInputStream {
        private int bytesRead;

        LimitedInput(InputStream in) {
            super(in);
        }

        @Override
        public int read(byte[] bytes, int offset, int length) throws IOException {
            if (bytesRead >= MAX_BYTES) {
                throw new ProtocolException("no final status in the first " + MAX_BYTES + " bytes of the response");
            }
            socket.setSoTimeout(remainingMillis(deadline));
            int count = super.read(bytes, offset, length);
            if (count < 0) { // The parser would accept a truncated line.
                throw new EOFException("the connection was closed without an HTTP response");
            }
            bytesRead += count;
            return count;
        }
    }
}
