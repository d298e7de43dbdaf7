package dev.mure.manager.simulator;

import com.google.protobuf.ByteString;
import dev.mure.manager.api.control.FileDecisions;
import dev.mure.manager.api.dispatcher.SentFiles;
import dev.mure.manager.replication.leader.Decision;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.spec.FileReference;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.IdSource;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.ConfigReference;
import dev.mure.v1.ContainerSpec;
import dev.mure.v1.FileKind;
import dev.mure.v1.FileTarget;
import dev.mure.v1.Mutation;
import dev.mure.v1.NamedObject;
import dev.mure.v1.NamedObject.KindCase;
import dev.mure.v1.Revision;
import dev.mure.v1.SecretReference;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import dev.mure.v1.TaskSpec;
import dev.mure.v1.Transaction;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Simulates users who create, rotate and remove secrets and configs, in four of eleven histories. Checks that the files
 * that a revision references exist and are immutable while the revision is current or has tasks, and no superseded
 * version outlives the last revision that references it. Uses its own random source, so that other histories do not
 * depend on it.
 */
final class SimulatedFiles {

    private static final int NAME_COUNT = 3;

    private final Trace trace;
    private final IdSource ids;
    private final Random random;
    private final boolean inUse;
    private final Map<String, ByteString> contents = new HashMap<>();
    /** Services whose older revisions received the newest restart policy from the Control API. */
    private final Set<String> servicesWithChangedPolicy = new HashSet<>();

    SimulatedFiles(long seed, Trace trace, IdSource ids) {
        this.trace = trace;
        this.ids = ids;
        inUse = Set.of(0L, 2L, 4L, 5L).contains(seed % 11);
        random = new Random(seed * 23);
    }

    // ---- users

    /** Occasionally creates, updates or removes a secret or config. */
    Optional<List<Mutation>> randomAction(ClusterState state, long nowMillis) {
        if (!inUse || random.nextInt(5) > 0) {
            return Optional.empty();
        }
        FileKind kind = random.nextBoolean() ? FileKind.FILE_KIND_SECRET : FileKind.FILE_KIND_CONFIG;
        String name = "file" + random.nextInt(NAME_COUNT);
        ByteString data = ByteString.copyFromUtf8("content " + random.nextInt(4));
        Decision<?> decision = state.objectNamed(kindOf(kind), name).isEmpty()
                ? FileDecisions.create(ids.next(), kind, name, data, random.nextInt(4) == 0)
                : random.nextInt(4) == 0
                        ? FileDecisions.remove(kind, name)
                        : FileDecisions.update(ids.next(), kind, name, data);
        try {
            return Optional.of(decision.decide(state, nowMillis).mutations());
        } catch (RejectedException rejection) {
            trace.log(() -> "refused: " + rejection.getMessage());
            return Optional.empty();
        }
    }

    private static KindCase kindOf(FileKind kind) {
        return kind == FileKind.FILE_KIND_SECRET ? KindCase.SECRET : KindCase.CONFIG;
    }

    /**
     * Randomly replaces the spec's references with others or none. This is how Docker users rotate a file: under a new
     * name.
     */
    void randomize(ClusterState state, TaskSpec.Builder spec) {
        if (!inUse || random.nextInt(3) == 0) {
            return;
        }
        ContainerSpec.Builder container = spec.getContainerBuilder().clearSecrets().clearConfigs();
        for (int i = 0; i < NAME_COUNT; i++) {
            if (state.objectNamed(KindCase.SECRET, "file" + i).isPresent() && random.nextBoolean()) {
                container.addSecrets(SecretReference.newBuilder().setSecretName("file" + i).setFile(target(i)));
            }
            if (state.objectNamed(KindCase.CONFIG, "file" + i).isPresent() && random.nextBoolean()) {
                container.addConfigs(ConfigReference.newBuilder().setConfigName("file" + i).setFile(target(i)));
            }
        }
        try {
            TaskSpec pinned = FileDecisions.pin(state, spec.build());
            spec.setContainer(pinned.getContainer());
        } catch (RejectedException rejection) {
            throw new IllegalStateException(rejection);
        }
    }

    private static FileTarget target(int number) {
        return FileTarget.newBuilder().setName("target" + number).setUid("0").setGid("0").setMode(0444).build();
    }

    // ---- checks

    /** Checks the versions and references after each transaction. */
    void onApplied(ClusterState before, ClusterState after, Transaction transaction) {
        for (Mutation mutation : transaction.getMutationsList()) {
            if (inUse && mutation.hasPutObject()) {
                checkNewVersion(before, after, mutation.getPutObject());
            } else if (mutation.hasPutRevision()) {
                checkReferencesUnchanged(before, mutation.getPutRevision());
            }
        }
        if (!inUse) {
            return;
        }
        for (Service service : after.services()) {
            if (!service.getRemoved()) {
                after.currentRevision(service).ifPresent(
                        revision -> checkReferencesExist(after, revision.getTask(), service.getId()));
            }
        }
        after.tasks().stream().filter(SimulatedFiles::needsFiles)
                .forEach(
                        task -> checkReferencesExist(after, ObservedTasks.spec(after, task), task.getId()));
    }

    /** Checks that the content under an id never changes, and that every service moves to the new version. */
    private void checkNewVersion(ClusterState before, ClusterState after, NamedObject file) {
        if (!file.hasSecret() && !file.hasConfig()) {
            return;
        }
        ByteString data = file.hasSecret() ? file.getSecret().getData() : file.getConfig().getData();
        ByteString earlier = contents.put(file.getId(), data);
        Invariant.FILES_IMMUTABLE.check(earlier == null || earlier.equals(data), "a version's content changes",
                file.getId());
        // A deployment and its rollback update the services step by step.
        if (before.objectNamed(file.getKindCase(), file.getName()).isPresent()
                && List.copyOf(before.objects(KindCase.STACK)).equals(List.copyOf(after.objects(KindCase.STACK)))) {
            after.services().stream().filter(service -> !service.getRemoved())
                    .flatMap(service -> after.currentRevision(service).stream())
                    .flatMap(revision -> FileReference.in(revision.getTask()))
                    .filter(reference -> reference.refersTo(file.getKindCase(), file.getName()))
                    .map(FileReference::id).forEach(id -> Invariant.ROTATION_REACHES_ALL.check(id.equals(file.getId()),
                            "a service keeps an old version", file.getName(), id));
        }
    }

    private void checkReferencesUnchanged(ClusterState before, Revision revision) {
        before.revision(revision.getServiceId(), revision.getNumber()).ifPresent(old -> {
            if (!old.getTask().getRestart().equals(revision.getTask().getRestart())) {
                servicesWithChangedPolicy.add(revision.getServiceId());
            }
            List<FileReference> files = FileReference.in(revision.getTask()).toList();
            List<FileReference> earlier = FileReference.in(old.getTask()).toList();
            if (files.isEmpty() && earlier.isEmpty()) {
                return;
            }
            Invariant.FILES_IMMUTABLE.check(files.equals(earlier), "a revision's files change", revision);
        });
    }

    /**
     * True if a slot may have been abandoned under a restart policy that its revision no longer has. Only an update
     * refills such a slot.
     */
    boolean hadRestartPolicyChange(Service service) {
        return servicesWithChangedPolicy.contains(service.getId());
    }

    private static void checkReferencesExist(ClusterState state, TaskSpec spec, String owner) {
        if (FileReference.in(spec).findAny().isPresent()) {
            Invariant.FILES_AVAILABLE.check(FileReference.firstMissing(state, spec).isEmpty(),
                    "a file in use is missing", owner);
        }
    }

    private static boolean needsFiles(Task task) {
        return TaskStates.isDesired(task) && !TaskStates.isTerminal(task);
    }

    /**
     * Checks that a container starts with exactly the files that its revision references. Returns false if the start
     * has to fail because the task is no longer desired and its files are gone.
     */
    boolean checkStart(ClusterState state, SimulatedContainer container, SentFiles sent) {
        List<FileReference> missing = FileReference.in(container.spec)
                .filter(reference -> sent.content(reference.id()).isEmpty())
                .toList();
        boolean needed = state.task(container.task.getId()).filter(SimulatedFiles::needsFiles).isPresent();
        if (needed && FileReference.in(container.spec).findAny().isPresent()) {
            Invariant.FILES_AVAILABLE.check(missing.isEmpty(), "a task starts without its files", container.task,
                    missing);
        }
        FileReference.in(container.spec).filter(reference -> !missing.contains(reference))
                .forEach(reference -> Invariant.FILES_AVAILABLE.check(
                        sent.content(reference.id()).orElseThrow().equals(contents.get(reference.id())),
                        "a task gets other content", container.task, reference));
        return missing.isEmpty();
    }

    /** Adds the problems that remain at quiescence. */
    static void inspect(ClusterState state, List<SimulatedAgent> agents, List<String> problems) {
        Set<String> needed = state.services().stream()
                .flatMap(service -> state.revisionsOf(service.getId()).stream())
                .flatMap(revision -> FileReference.in(revision.getTask()))
                .map(FileReference::id)
                .collect(Collectors.toSet());
        Stream.of(KindCase.SECRET, KindCase.CONFIG).flatMap(kind -> state.objects(kind).stream())
                .filter(file -> file.getSuperseded() && !needed.contains(file.getId()))
                .forEach(file -> problems.add("an older version of " + file.getName() + " is left"));
        for (SimulatedAgent agent : agents) {
            Set<String> inUse = state.tasksOnNode(agent.nodeId()).stream()
                    .filter(SimulatedFiles::needsFiles)
                    .flatMap(task -> FileReference.in(ObservedTasks.spec(state, task)))
                    .map(FileReference::id)
                    .collect(Collectors.toSet());
            if (!agent.isDead() && !inUse.containsAll(agent.files().ids())) {
                problems.add(agent.nodeId() + " has secrets that none of its tasks needs");
            }
        }
    }
}
