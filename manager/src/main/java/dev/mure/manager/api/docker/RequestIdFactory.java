package dev.mure.manager.api.docker;

import dev.mure.node.RandomId;
import dev.mure.v1.RequestId;
import java.util.random.RandomGenerator;

/** Ids for writes: clients of Docker's have none, and what is passed on to the leader is sent again if need be. */
record RequestIdFactory(RandomGenerator random) {

    RequestId id() {
        return RequestId.newBuilder().setId(RandomId.next(random)).build();
    }
}
