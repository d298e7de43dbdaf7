package dev.mure.manager.api.control.service;

import com.google.protobuf.Message;
import dev.mure.manager.api.control.ExistingDataQuery;
import dev.mure.manager.operations.service.HostAccessCheck;
import dev.mure.manager.operations.service.OneWriterCheck;
import dev.mure.manager.replication.leader.Decision;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.v1.ServiceSpec;

/** The checks that a client's creation or update of a service must pass, unlike a rollback or an import. */
record HazardChecks(ExistingDataQuery existingData) {

    /** @param fromDocker true if the request came through Docker's API */
    <R extends Message> Decision<R> of(Decision<R> decision, ServiceSpec spec, boolean fromDocker)
            throws RejectedException, InterruptedException {
        return HostAccessCheck.forService(
                OneWriterCheck.forService(existingData.forService(decision, spec), spec, fromDocker), spec);
    }
}
