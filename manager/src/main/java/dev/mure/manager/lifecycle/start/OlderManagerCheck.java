package dev.mure.manager.lifecycle.start;

import dev.mure.features.FeatureLevel;
import dev.mure.manager.api.common.FanOut;
import dev.mure.v1.GetTermRequest;
import dev.mure.v1.PeerGrpc;
import io.grpc.Channel;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps this manager from starting beside one that is older than the previous release. As their leader it would raise
 * the cluster's feature level, which stops them. Only an answer counts: after all managers were stopped for an upgrade,
 * the state still has their old levels.
 */
public final class OlderManagerCheck {

    private static final Logger log = LoggerFactory.getLogger(OlderManagerCheck.class);

    /** Includes this process's first TLS handshake. A manager that is down is detected sooner. */
    private static final Duration RESPONSE_TIMEOUT = Duration.ofSeconds(8);

    private OlderManagerCheck() {}

    /**
     * Fails if one of the other managers reports a feature level below the minimum.
     *
     * @param managers their addresses, as HOST:PORT
     */
    public static void requireAbsent(List<String> managers, Function<String, Channel> channels)
            throws StartupException, InterruptedException {
        List<String> older = FanOut
                .queryAll(managers, address -> Optional.of(address).filter(_ -> isTooOld(address, channels)))
                .stream().flatMap(Optional::stream).toList();
        if (!older.isEmpty()) {
            throw new StartupException((older.size() == 1 ? "the manager at " : "the managers at ")
                    + String.join(", ", older) + (older.size() == 1 ? " is" : " are")
                    + " too old to run beside this version: stop all managers before you upgrade them,"
                    + " or upgrade them to " + FeatureLevel.MINIMUM_RELEASE + " first");
        }
    }

    private static boolean isTooOld(String address, Function<String, Channel> channels) {
        try {
            return PeerGrpc.newBlockingStub(channels.apply(address))
                    .withDeadlineAfter(RESPONSE_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
                    .getTerm(GetTermRequest.getDefaultInstance())
                    .getFeatureLevel() < FeatureLevel.MINIMUM;
        } catch (StatusRuntimeException e) {
            log.debug("No manager answers at {}: {}", address, e.getMessage());
            return false;
        }
    }
}
