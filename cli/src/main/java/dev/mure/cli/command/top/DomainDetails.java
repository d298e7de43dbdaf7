package dev.mure.cli.command.top;

import dev.mure.cli.connect.ControlClient;
import dev.mure.v1.Consistency;
import dev.mure.v1.GetTrafficRequest;
import dev.mure.v1.GetTrafficResponse;
import dev.mure.v1.ListDomainsRequest;
import dev.mure.v1.ListDomainsResponse;
import dev.mure.v1.ListRolloutsRequest;
import dev.mure.v1.ListRolloutsResponse;
import dev.mure.v1.Rollout;
import dev.mure.v1.RolloutView;
import dev.mure.v1.TrafficVerdict;
import java.util.Optional;

/**
 * The domains of a service, the requests to them, and the verdict on its latest rollout.
 *
 * @param traffic empty if the query failed
 */
record DomainDetails(ListDomainsResponse domains, Optional<GetTrafficResponse> traffic,
        Optional<TrafficVerdict> verdict) {

    /** Queries the details. Returns empty, without involving the nodes, if the service has no domain. */
    static Optional<DomainDetails> query(ControlClient client, String serviceId) {
        ListDomainsRequest request = ListDomainsRequest.newBuilder().setConsistency(Consistency.CONSISTENCY_STALE)
                .setService(serviceId).build();
        return DetailPoller.tryCall(client, request, ListDomainsResponse.getDefaultInstance())
                .filter(response -> response.getDomainsCount() > 0)
                .map(response -> new DomainDetails(response, queryTraffic(client, serviceId),
                        queryVerdict(client, serviceId)));
    }

    private static Optional<GetTrafficResponse> queryTraffic(ControlClient client, String serviceId) {
        return DetailPoller.tryCall(client, GetTrafficRequest.newBuilder().setService(serviceId).build(),
                GetTrafficResponse.getDefaultInstance());
    }

    private static Optional<TrafficVerdict> queryVerdict(ControlClient client, String serviceId) {
        ListRolloutsRequest request = ListRolloutsRequest.newBuilder().setConsistency(Consistency.CONSISTENCY_STALE)
                .addServices(serviceId).build();
        return DetailPoller.tryCall(client, request, ListRolloutsResponse.getDefaultInstance())
                .flatMap(response -> response.getRolloutsList().stream().findFirst())
                .map(RolloutView::getRollout).filter(Rollout::hasVerdict).map(Rollout::getVerdict);
    }
}
