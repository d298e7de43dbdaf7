package dev.mure.agent.traffic.http;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import dev.mure.trust.Certificates;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaders;
import java.security.MessageDigest;
import java.util.Base64;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.apache.commons.codec.digest.Md5Crypt;
import org.bouncycastle.crypto.generators.OpenBSDBCrypt;

/**
 * Checks the passwords of basic authentication. Password hashes are slow by design, so they are computed on one thread
 * of their own, and correct passwords are cached. Thread-safe.
 */
final class BasicAuthenticator implements AutoCloseable {
    private static final String SCHEME = "Basic ";
    private static final int MAX_QUEUED = 64;
    private static final int MAX_CACHED = 1_000;
    /** The cost of Apache's MD5 hash grows with the password. */
    private static final int MAX_HEADER_LENGTH = 1_024;

    /** The outcome of a check. */
    enum Access {
        GRANTED, DENIED, OVERLOADED
    }

    /** Its thread exists only while there are passwords to check. */
    private final ExecutorService hasher = new ThreadPoolExecutor(0, 1, 1, TimeUnit.MINUTES,
            new ArrayBlockingQueue<>(MAX_QUEUED), Thread.ofPlatform().name("basic-auth").daemon().factory());
    /** Digests of correct passwords together with their hashes, so that a changed hash invalidates the entry. */
    private final Set<ByteString> verified = ConcurrentHashMap.newKeySet();

    /**
     * Checks a request. The future may complete on any thread.
     *
     * @param hashes the password hashes by user
     */
    CompletableFuture<Access> check(HttpHeaders request, Map<String, String> hashes) {
        String[] userAndPassword = decode(request.get(HttpHeaderNames.AUTHORIZATION, "")).split(":", 2);
        String hash = hashes.get(userAndPassword[0]);
        if (hash == null || userAndPassword.length < 2) {
            return CompletableFuture.completedFuture(Access.DENIED);
        }
        String password = userAndPassword[1];
        ByteString key = ByteString.copyFrom(Certificates.sha256((hash + ':' + password).getBytes(UTF_8)));
        if (verified.contains(key)) {
            return CompletableFuture.completedFuture(Access.GRANTED);
        }
        try {
            return CompletableFuture.supplyAsync(() -> verify(key, hash, password), hasher);
        } catch (RejectedExecutionException e) {
            return CompletableFuture.completedFuture(Access.OVERLOADED);
        }
    }

    /** Returns {@code USER:PASSWORD}; an empty string for any other header. */
    private static String decode(String authorization) {
        if (!authorization.regionMatches(true, 0, SCHEME, 0, SCHEME.length())
                || authorization.length() > MAX_HEADER_LENGTH) {
            return "";
        }
        try {
            return new String(Base64.getDecoder().decode(authorization.substring(SCHEME.length()).strip()), UTF_8);
        } catch (IllegalArgumentException e) {
            return "";
        }
    }

    private Access verify(ByteString key, String hash, String password) {
        // A browser's first requests are queued together.
        if (!verified.contains(key) && !matches(hash, password.getBytes(UTF_8))) {
            return Access.DENIED;
        }
        if (verified.size() >= MAX_CACHED) {
            verified.clear();
        }
        verified.add(key);
        return Access.GRANTED;
    }

    private static boolean matches(String hash, byte[] password) {
        return hash.startsWith("$apr1$")
                ? MessageDigest.isEqual(Md5Crypt.apr1Crypt(password, hash).getBytes(UTF_8), hash.getBytes(UTF_8))
                : OpenBSDBCrypt.checkPassword(hash, password);
    }

    @Override
    public void close() {
        hasher.shutdown();
    }
}
