package dev.mure.agent.session;

import dev.mure.agent.runtime.ContainerRuntime;
import dev.mure.agent.runtime.RegistryLogins;
import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.streams.TaskStreams;
import dev.mure.agent.task.TaskRegistry;
import dev.mure.v1.AgentAnswer;
import dev.mure.v1.AgentQuestion;
import dev.mure.v1.DescribeImage;
import dev.mure.v1.FailureKind;
import dev.mure.v1.ImageDetails;
import dev.mure.v1.ImageFound;
import dev.mure.v1.LookUpImage;
import dev.mure.v1.StreamOpened;
import java.time.Duration;
import java.util.Optional;

/** Handles the queries that managers send to this node. */
public final class QueryHandler {

    private final ContainerRuntime runtime;
    private final TaskStreams streams;
    private final UsageCollector meter;

    public QueryHandler(ContainerRuntime runtime, TaskStreams streams, TaskRegistry tasks) {
        this.runtime = runtime;
        this.streams = streams;
        this.meter = new UsageCollector(runtime, tasks::running);
    }

    /** Handles a query. May block for as long as the query's timeout. */
    AgentAnswer answer(AgentQuestion question) throws InterruptedException {
        AgentAnswer.Builder answer = AgentAnswer.newBuilder().setId(question.getId());
        // Use 90 % of the timeout, so that an error reaches the caller before it gives up.
        Duration limit = Duration.ofSeconds(question.getPatience().getSeconds(), question.getPatience().getNanos())
                .dividedBy(10).multipliedBy(9);
        try {
            return switch (question.getKindCase()) {
                case LOOK_UP_IMAGE -> answer.setImageFound(lookUp(question.getLookUpImage(), limit)).build();
                case DESCRIBE_IMAGE -> {
                    describe(question.getDescribeImage(), limit).ifPresent(answer::setImageDetails);
                    yield answer.build();
                }
                case OPEN_STREAM -> {
                    streams.open(question.getOpenStream());
                    yield answer.setStreamOpened(StreamOpened.getDefaultInstance()).build();
                }
                case MEASURE_TASKS -> answer.setTasksMeasured(meter.measure(limit)).build();
                case KIND_NOT_SET -> answer.setError("this agent is older than the question").build();
            };
        } catch (ContainerRuntimeException e) {
            return answer.setError(e.reason())
                    .setFailure(e.kind() == ContainerRuntimeException.Kind.IMAGE
                            ? FailureKind.FAILURE_KIND_IMAGE
                            : FailureKind.FAILURE_KIND_INFRASTRUCTURE)
                    .build();
        }
    }

    private Optional<ImageDetails> describe(DescribeImage wanted, Duration limit)
            throws ContainerRuntimeException, InterruptedException {
        return runtime.describeImage(wanted.getImage(),
                wanted.hasLogin() ? Optional.of(RegistryLogins.of(wanted.getLogin())) : Optional.empty(), limit);
    }

    private ImageFound lookUp(LookUpImage wanted, Duration limit) throws ContainerRuntimeException, InterruptedException {
        return ImageFound.newBuilder()
                .setDigest(runtime.lookUpImage(wanted.getImage(),
                        wanted.hasLogin() ? Optional.of(RegistryLogins.of(wanted.getLogin())) : Optional.empty(),
                        limit)
                        .orElse(""))
                .build();
    }
}
