package dev.mure.manager.doors.control.stack;

import dev.mure.manager.doors.api.NextState;
import dev.mure.manager.doors.api.RequestChecks;
import dev.mure.manager.doors.control.Lookup;
import dev.mure.manager.doors.control.service.LookedUpImage;
import dev.mure.manager.planning.IdSource;
import dev.mure.manager.planning.StateTime;
import dev.mure.manager.planning.stack.StackStates;
import dev.mure.manager.planning.stack.Turns;
import dev.mure.manager.replication.leader.Decided;
import dev.mure.manager.replication.leader.Decision;
import dev.mure.manager.replication.leader.Refusal;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.spec.SpecValidation;
import dev.mure.v1.DeployStackRequest;
import dev.mure.v1.DeployStackResponse;
import dev.mure.v1.NamedObject;
import dev.mure.v1.RolloutState;
import dev.mure.v1.Stack;
import dev.mure.v1.StackFile;
import dev.mure.v1.StackRollout;
import dev.mure.v1.StackService;
import dev.mure.v1.StackSpec;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;

/**
 * Checks all that the files of a stack say against the cluster, makes its networks, secrets and configs, and begins to go through its services. One
 * that takes the place of a deployment which was not done yet goes back to where that one began. Not a record, whose text would have secrets in it.
 */
final class DeployStack implements Decision<DeployStackResponse> {

    private static final Pattern NAME = Pattern.compile("[a-zA-Z0-9](?:[a-zA-Z0-9_-]{0,61}[a-zA-Z0-9])?");

    private final DeployStackRequest request;
    private final Map<String, LookedUpImage> images;
    private final IdSource ids;
    private final String author;

    /**
     * A deployment.
     *
     * @param images what was looked up, by service
     * @param author who asks for it
     */
    DeployStack(DeployStackRequest request, Map<String, LookedUpImage> images, IdSource ids, String author) {
        this.request = request;
        this.images = images;
        this.ids = ids;
        this.author = author;
    }

    @Override
    public Decided<DeployStackResponse> decide(ClusterState pending, long nowMillis) throws Refusal {
        StackSpec spec = request.getStack();
        checkNames(spec);
        Optional<NamedObject> known = Stacks.known(pending, spec.getName());
        Stack present = known.map(NamedObject::getStack)
                .filter(stack -> StackStates.underWay(stack.getRollout())
                        || !Stacks.services(pending, spec.getName()).isEmpty())
                .orElse(Stack.getDefaultInstance());
        boolean replaces = StackStates.underWay(present.getRollout());
        StackRollout unfinished = replaces ? present.getRollout() : StackRollout.getDefaultInstance();

        Series series = new Series(pending, nowMillis);
        DeployStackResponse.Builder answer = DeployStackResponse.newBuilder();
        StackRollout.Builder rollout = StackRollout.newBuilder()
                .setIndex(pending.index() + 1)
                .setState(RolloutState.ROLLOUT_STATE_UPDATING)
                .setAuthor(author)
                .setStartedAt(StateTime.wallTime(pending, nowMillis))
                .addAllReplacedFileIds(unfinished.getReplacedFileIdsList())
                .addAllNewObjectIds(unfinished.getNewObjectIdsList());
        new StackObjects(series, ids, rollout, answer).make(spec);
        rollout.addAllSteps(new StackSteps(series, ids, images, answer).of(request, unfinished));

        Stack.Builder next = Stack.newBuilder().setRollout(rollout);
        StackStates.lastCompleted(present).ifPresent(next::setPrevious);
        boolean changes = replaces || rollout.getReplacedFileIdsCount() > 0
                || rollout.getStepsList().stream().anyMatch(Turns::isOpen);
        // Another order is noted too, and that what runs after a rollback is wanted.
        if (changes || present.getRollout().getState() != RolloutState.ROLLOUT_STATE_COMPLETED
                || !StackStates.dependencies(present).equals(StackStates.dependencies(next.build()))) {
            String id = known.map(NamedObject::getId).orElseGet(ids::next);
            StackProgress.begin(series, ids,
                    NamedObject.newBuilder().setId(id).setName(spec.getName()).setStack(next).build());
        }
        return new Decided<>(series.mutations(), Optional.empty(), answer
                .setRolloutIndex(changes ? rollout.getIndex() : 0)
                .setIndex(NextState.index(pending, series.mutations()))
                .build());
    }

    static void checkNames(StackSpec spec) throws Refusal {
        RequestChecks.require(NAME.matcher(spec.getName()).matches(), "stack: " + SpecValidation.quoted(spec.getName())
                + " is not a valid name: use 1 to 63 letters, digits and -_, first and last a letter or digit");
        RequestChecks.require(spec.getServicesCount() > 0, "stack " + spec.getName() + " has no services");
        List<String> services = spec.getServicesList().stream().map(service -> service.getSpec().getName()).toList();
        requireEachOnce("service", services);
        requireEachOnce("secret", spec.getSecretsList().stream().distinct().map(StackFile::getName).toList());
        requireEachOnce("config", spec.getConfigsList().stream().distinct().map(StackFile::getName).toList());
        Set<String> names = Set.copyOf(services);
        for (StackService service : spec.getServicesList()) {
            for (String name : service.getDependsOnList()) {
                RequestChecks.require(names.contains(name), "service " + Lookup.plain(service.getSpec().getName())
                        + ": depends on " + Lookup.plain(name) + ", which is no service of the stack");
            }
        }
    }

    private static void requireEachOnce(String kind, List<String> names) throws Refusal {
        Set<String> seen = new TreeSet<>(String.CASE_INSENSITIVE_ORDER);
        for (String name : names) {
            RequestChecks.require(seen.add(name),
                    kind + " " + Lookup.plain(name) + ": is there twice: give one of them another name");
        }
    }
}
