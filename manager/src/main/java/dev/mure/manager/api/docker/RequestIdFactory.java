package dev.mure.manager.api.docker;

import dev.mure.node.RandomId;
import dev.mure.v1.RequestId;
import java.util.random.RandomGenerator;

/**
 * Generates request ids for writes. Docker clients send none, and a request that is forwarded to the leader may be
 * retried.
 */
record RequestIdFactory(RandomGenerator random) {

    RequestId next() {
        return RequestId.newBuilder().setId(RandomId.next(random)).build();
    }
}
