package dev.mure.manager.doors.control.stack;

import dev.mure.manager.doors.api.RequestChecks;
import dev.mure.manager.doors.control.Lookup;
import dev.mure.manager.doors.control.object.CreateNetwork;
import dev.mure.manager.doors.control.object.PutFile;
import dev.mure.manager.doors.control.service.CreateService;
import dev.mure.manager.doors.control.service.GivenLogin;
import dev.mure.manager.doors.control.service.LookedUpImage;
import dev.mure.manager.doors.control.service.ServiceViews;
import dev.mure.manager.doors.control.service.UpdateDifferences;
import dev.mure.manager.doors.control.service.UpdateService;
import dev.mure.manager.planning.IdSource;
import dev.mure.manager.planning.StateTime;
import dev.mure.manager.planning.stack.StackOrder;
import dev.mure.manager.replication.leader.Decided;
import dev.mure.manager.replication.leader.Decision;
import dev.mure.manager.replication.leader.Refusal;
import dev.mure.manager.state.spec.SpecValidation;
import dev.mure.manager.state.spec.StackLabel;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.CreateNetworkRequest;
import dev.mure.v1.CreateServiceResponse;
import dev.mure.v1.DeployStackRequest;
import dev.mure.v1.DeployStackResponse;
import dev.mure.v1.FileKind;
import dev.mure.v1.NamedObject;
import dev.mure.v1.NamedObject.KindCase;
import dev.mure.v1.Revision;
import dev.mure.v1.RolloutState;
import dev.mure.v1.Service;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.Stack;
import dev.mure.v1.StackChange;
import dev.mure.v1.StackChange.Effect;
import dev.mure.v1.StackFile;
import dev.mure.v1.StackNetwork;
import dev.mure.v1.StackRollout;
import dev.mure.v1.StackService;
import dev.mure.v1.StackSpec;
import dev.mure.v1.StackStep;
import dev.mure.v1.UpdateServiceRequest;
import dev.mure.v1.UpdateServiceResponse;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * Checks all that the files of a stack say against the cluster, makes its networks, secrets and configs, and begins to go through its services. One
 * that takes the place of a deployment which was not done yet goes back to where that one began.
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
        return new Draft(new Series(pending, nowMillis)).decide();
    }

    /** The deployment while it is put together. */
    private final class Draft {

        private final StackSpec spec = request.getStack();
        private final Series series;
        private final Optional<NamedObject> known;
        private final DeployStackResponse.Builder answer = DeployStackResponse.newBuilder();
        private final StackRollout.Builder rollout = StackRollout.newBuilder();
        /** Of a deployment that is not done. */
        private final Map<String, StackStep> unfinished = new LinkedHashMap<>();

        Draft(Series series) {
            this.series = series;
            this.known = series.state().objectNamed(KindCase.STACK, spec.getName());
        }

        Decided<DeployStackResponse> decide() throws Refusal {
            checkNames();
            Optional<Stack> present = known.map(NamedObject::getStack).filter(stack -> !stack.getRemoved());
            Optional<StackRollout> before = present.map(Stack::getRollout);
            before.filter(DeployStack::isOpen).ifPresent(open -> {
                open.getStepsList()
                        .stream()
                        .filter(step -> step.getBegunClockMillis() > 0)
                        .forEach(step -> unfinished.put(step.getServiceName(), step));
                rollout.addAllReplacedFileIds(open.getReplacedFileIdsList())
                        .addAllNewObjectIds(open.getNewObjectIdsList());
            });
            for (StackNetwork network : spec.getNetworksList()) {
                make(network);
            }
            for (StackFile secret : spec.getSecretsList()) {
                make(FileKind.FILE_KIND_SECRET, "secret", secret);
            }
            for (StackFile config : spec.getConfigsList()) {
                make(FileKind.FILE_KIND_CONFIG, "config", config);
            }
            services();
            Optional<String> circle = StackOrder.circle(rollout.getStepsList());
            RequestChecks.require(circle.isEmpty(), "depends_on: these services wait for each other: "
                    + circle.orElse(""));
            String id = known.map(NamedObject::getId).orElseGet(ids::next);
            boolean nothing = rollout.getStepsList().stream().noneMatch(DeployStack::isToDo)
                    && series.mutations().isEmpty() && unfinished.isEmpty();
            if (!nothing || present.isEmpty()) {
                begin(id, present);
            }
            return new Decided<>(series.mutations(), Optional.empty(), answer.setId(id)
                    .setIndex(series.state().index() + (series.mutations().isEmpty() ? 0 : 1))
                    .build());
        }

        private void begin(String id, Optional<Stack> present) throws Refusal {
            Stack.Builder stack = Stack.newBuilder().setRollout(rollout
                    .setState(RolloutState.ROLLOUT_STATE_UPDATING)
                    .setAuthor(author)
                    .setStartedAt(StateTime.wallTime(series.state(), series.nowMillis())));
            present.map(Stack::getRollout)
                    .filter(done -> done.getState() == RolloutState.ROLLOUT_STATE_COMPLETED)
                    .or(() -> present.filter(Stack::hasPrevious).map(Stack::getPrevious))
                    .ifPresent(stack::setPrevious);
            series.put(NamedObject.newBuilder().setId(id).setName(spec.getName()).setStack(stack).build());
            series.add(new StackProgress(id, ids));
        }

        private void checkNames() throws Refusal {
            RequestChecks.require(NAME.matcher(spec.getName()).matches(), "stack: "
                    + SpecValidation.quoted(spec.getName())
                    + " is not a valid name: use 1 to 63 letters, digits and -_, first and last a letter or digit");
            RequestChecks.require(spec.getServicesCount() > 0, "stack " + spec.getName() + " has no services");
            Set<String> names = new HashSet<>();
            for (StackService service : spec.getServicesList()) {
                RequestChecks.require(names.add(service.getSpec().getName()), "service "
                        + Lookup.plain(service.getSpec().getName()) + " is there twice");
            }
            for (StackService service : spec.getServicesList()) {
                for (String name : service.getDependsOnList()) {
                    RequestChecks.require(names.contains(name), "depends_on: " + service.getSpec().getName()
                            + " depends on " + Lookup.plain(name) + ", which is no service of the stack");
                }
            }
        }

        private void make(StackNetwork network) throws Refusal {
            boolean exists = series.state().objectNamed(KindCase.NETWORK, network.getName()).isPresent();
            if (!exists) {
                String id = ids.next();
                answer.addAllWarnings(series.add(new CreateNetwork(id, CreateNetworkRequest.newBuilder()
                        .setName(network.getName())
                        .addAllLabels(StackLabel.with(network.getLabelsList(), spec.getName()))
                        .setNetwork(network.getNetwork())
                        .build())).answer().getWarningsList());
                rollout.addNewObjectIds(id);
            }
            note("network", network.getName(), exists ? Effect.UNCHANGED : Effect.CREATED, List.of());
        }

        private void make(FileKind kind, String word, StackFile file) throws Refusal {
            StackFile labelled = file.toBuilder()
                    .clearLabels()
                    .addAllLabels(StackLabel.with(file.getLabelsList(), spec.getName()))
                    .build();
            PutFile.Outcome outcome = series.add(new PutFile(ids.next(), kind, labelled)).answer();
            outcome.replaced().ifPresent(rollout::addReplacedFileIds);
            if (outcome.created()) {
                rollout.addNewObjectIds(outcome.id());
            }
            note(word, file.getName(), outcome.created()
                    ? Effect.CREATED
                    : outcome.replaced().isPresent() ? Effect.CHANGED : Effect.UNCHANGED, List.of());
        }

        /** What would become of them is found out without doing it: their turn comes later, but no refusal must. */
        private void services() throws Refusal {
            Series trial = series.branch();
            Set<String> wanted = new HashSet<>();
            for (StackService service : spec.getServicesList()) {
                wanted.add(service.getSpec().getName());
                rollout.addSteps(step(trial, service));
            }
            series.state()
                    .services()
                    .stream()
                    .filter(service -> !service.getRemoved() && !wanted.contains(service.getName())
                            && StackLabel.names(service.getLabelsList(), spec.getName()))
                    .sorted(Comparator.comparing(Service::getName))
                    .forEach(this::leave);
        }

        private void leave(Service service) {
            if (request.getPrune()) {
                rollout.addSteps(origin(service).setGoes(true));
            } else if (unfinished.containsKey(service.getName())) {
                rollout.addSteps(unfinished.get(service.getName()).toBuilder().clearNext());
            }
            note("service", service.getName(), request.getPrune() ? Effect.REMOVED : Effect.LEFT, List.of());
        }

        private StackStep step(Series trial, StackService service) throws Refusal {
            ServiceSpec wanted = service.getSpec()
                    .toBuilder()
                    .clearLabels()
                    .addAllLabels(StackLabel.with(service.getSpec().getLabelsList(), spec.getName()))
                    .build();
            LookedUpImage image = images.getOrDefault(wanted.getName(), LookedUpImage.NONE);
            Optional<Service> existing = trial.state().serviceByName(wanted.getName());
            StackStep.Builder step = existing.isPresent()
                    ? origin(existing.get())
                    : StackStep.newBuilder().setServiceName(wanted.getName());
            boolean changes = existing.isEmpty()
                    ? creates(trial, service, wanted, image)
                    : updates(trial, existing.get(), service, wanted, image);
            if (changes) {
                step.setNext(wanted).setImageDigest(image.digest().orElse("")).clearBegunClockMillis();
                if (service.hasRegistryLogin()) {
                    step.setRegistryLogin(service.getRegistryLogin());
                }
            }
            return step.clearDependsOn().addAllDependsOn(service.getDependsOnList()).build();
        }

        /** Where it goes back to. */
        private StackStep.Builder origin(Service service) {
            StackStep carried = unfinished.get(service.getName());
            return carried == null
                    ? StackStep.newBuilder()
                            .setServiceName(service.getName())
                            .setBefore(new ServiceViews(series.state()).spec(service))
                            .setBeforeRevision(service.getRevision())
                            .setBeforeImageDigest(series.state().currentRevision(service)
                                    .map(Revision::getImageDigest).orElse(""))
                    : carried.toBuilder().clearNext().clearImageDigest().clearRegistryLogin().clearGoes();
        }

        private boolean creates(Series trial, StackService service, ServiceSpec wanted, LookedUpImage image)
                throws Refusal {
            CreateServiceResponse created = trial.add(new CreateService(ids.next(), wanted, login(service), image))
                    .answer();
            warn(wanted, created.getWarningsList());
            note("service", wanted.getName(), Effect.CREATED, List.of());
            return true;
        }

        private boolean updates(Series trial, Service existing, StackService service, ServiceSpec wanted,
                LookedUpImage image) throws Refusal {
            UpdateServiceRequest.Builder update = UpdateServiceRequest.newBuilder()
                    .setService(existing.getId())
                    .setSpecVersion(existing.getSpecVersion())
                    .setSpec(wanted);
            if (service.hasRegistryLogin()) {
                update.setRegistryLogin(service.getRegistryLogin());
            }
            ClusterState before = trial.state();
            Decided<UpdateServiceResponse> updated = trial.add(new UpdateService(update.build(), image));
            warn(wanted, updated.answer().getWarningsList());
            boolean changes = updated.answer().getEffect() != UpdateServiceResponse.Effect.UNCHANGED;
            note("service", wanted.getName(), changes ? Effect.CHANGED : Effect.UNCHANGED, changes
                    ? UpdateDifferences.of(before, existing,
                            new ServiceViews(trial.state())
                                    .spec(trial.state().service(existing.getId()).orElseThrow()),
                            updated.mutations())
                    : List.of());
            return changes;
        }

        private void warn(ServiceSpec service, List<String> warnings) {
            warnings.forEach(warning -> answer.addWarnings(service.getName() + ": " + warning));
        }

        private void note(String kind, String name, Effect effect, List<String> differences) {
            answer.addChanges(StackChange.newBuilder().setKind(kind).setName(name).setEffect(effect)
                    .addAllDifferences(differences));
        }
    }

    private static GivenLogin login(StackService service) {
        return new GivenLogin(
                Optional.of(service).filter(StackService::hasRegistryLogin).map(StackService::getRegistryLogin));
    }

    private static boolean isToDo(StackStep step) {
        return step.hasNext() || step.getGoes();
    }

    /** It has changed services, and was neither completed nor taken back. */
    static boolean isOpen(StackRollout rollout) {
        return switch (rollout.getState()) {
            case ROLLOUT_STATE_UPDATING, ROLLOUT_STATE_PAUSED, ROLLOUT_STATE_ROLLBACK_STARTED,
                    ROLLOUT_STATE_ROLLBACK_PAUSED ->
                    true;
            case ROLLOUT_STATE_COMPLETED, ROLLOUT_STATE_ROLLBACK_COMPLETED, ROLLOUT_STATE_UNSPECIFIED, UNRECOGNIZED ->
                    false;
        };
    }
}
