package dev.mure.agent.session;

import dev.mure.agent.images.ImageCleanup;
import dev.mure.agent.images.ImagePrefetcher;
import dev.mure.agent.images.pushed.PushedImageStore;
import dev.mure.agent.logs.SavedLogs;
import dev.mure.agent.routes.RouteAssembler;
import dev.mure.agent.task.TaskRegistry;
import dev.mure.agent.volumes.AgentVolumes;
import dev.mure.v1.AgentMessage;
import dev.mure.v1.AgentQuery;
import dev.mure.v1.DesiredNodeState;
import dev.mure.v1.ManagerMessage;
import dev.mure.v1.Routes;
import dev.mure.v1.RoutesAck;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Passes a manager's messages on to the parts of the agent that they concern.
 *
 * @param onDesiredState receives the cluster's desired state for this node; must not block
 */
public record ManagerOrders(TaskRegistry tasks, QueryHandler queries, RouteAssembler routes, ImageCleanup images,
        ImagePrefetcher prefetcher, PushedImageStore pushedImages, AgentVolumes volumes, Optional<SavedLogs> savedLogs,
        Consumer<DesiredNodeState> onDesiredState) {

    private static final Logger log = LoggerFactory.getLogger(ManagerOrders.class);

    void onSessionStarted(String manager) {
        pushedImages.onSessionStarted(manager);
    }

    void onSessionEnded() {
        pushedImages.onSessionEnded();
        volumes.onSessionEnded();
    }

    /**
     * Handles a message that does not concern the session itself.
     *
     * @param executor runs the work that may block, until the session ends
     */
    void handle(ManagerMessage message, Executor executor, Consumer<AgentMessage> respond) {
        switch (message.getKindCase()) {
            case ASSIGNMENTS -> {
                tasks.apply(message.getAssignments());
                prefetcher.apply(message.getAssignments());
            }
            case QUERY -> executor.execute(() -> answer(message.getQuery(), respond));
            case ROUTES -> applyRoutes(message.getRoutes(), executor, respond);
            case DESIRED -> {
                savedLogs.ifPresent(logs -> logs.setLimits(message.getDesired().getLogLimits()));
                onDesiredState.accept(message.getDesired());
            }
            case OBSOLETE_LOGS ->
                    savedLogs.ifPresent(logs -> logs.deleteServices(message.getObsoleteLogs().getIdsList()));
            case UNUSED_IMAGES -> images.onUnusedImages(message.getUnusedImages().getImagesList());
            case RETAINED_IMAGES -> pushedImages.onRetainedImages(message.getRetainedImages());
            case VOLUME_ORDERS -> volumes.apply(message.getVolumeOrders());
            default -> log.debug("Ignoring a message type from a newer version");
        }
    }

    private void answer(AgentQuery query, Consumer<AgentMessage> respond) {
        try {
            respond.accept(AgentMessage.newBuilder().setResponse(queries.handle(query)).build());
        } catch (InterruptedException e) {
            log.debug("Dropping a response: the session has ended");
        }
    }

    /** Applies the routes and acknowledges them. A task's stop may be deferred until this acknowledgement. */
    private void applyRoutes(Routes changed, Executor executor, Consumer<AgentMessage> respond) {
        AgentMessage ack =
                AgentMessage.newBuilder().setRoutesAck(RoutesAck.newBuilder().setIndex(changed.getIndex())).build();
        routes.accept(changed).ifPresent(applied -> {
            var _ = applied.thenRunAsync(() -> respond.accept(ack), executor);
        });
    }
}
