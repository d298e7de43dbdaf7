package dev.mure.cli.command.tasks;

import dev.mure.cli.command.FilterFlag;
import dev.mure.cli.command.FlagSpecs;
import dev.mure.cli.command.Flags;
import dev.mure.cli.command.FormatFlags;
import dev.mure.cli.command.Invocation;
import dev.mure.cli.command.StaleReads;
import dev.mure.cli.format.HumanDuration;
import dev.mure.cli.format.ImageNames;
import dev.mure.cli.format.Listing;
import dev.mure.cli.format.NaturalOrder;
import dev.mure.cli.format.PortListText;
import dev.mure.cli.format.TaskProblemText;
import dev.mure.docker.DockerText;
import dev.mure.spec.LifecycleHooks;
import dev.mure.spec.ReleaseText;
import dev.mure.v1.ListNodesRequest;
import dev.mure.v1.ListNodesResponse;
import dev.mure.v1.ListTasksRequest;
import dev.mure.v1.NodeView;
import dev.mure.v1.Release;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import dev.mure.v1.TaskStatus;
import dev.mure.v1.TaskView;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;

/** Prints tasks as a table: the current task of each slot, followed by the tasks that it replaced. */
public final class TaskList {
    private static final int MAX_TEXT_LENGTH = 30;

    private TaskList() {}

    /** Declares the flags of a task list. */
    public static FlagSpecs declare(FlagSpecs specs) {
        return StaleReads.declare(FormatFlags.declareForLists(specs, "desired-state, id, name, node"))
                .flag("--no-resolve", "Do not map IDs to names.")
                .flag("--no-trunc", "Do not truncate IDs, images, messages and, on a terminal, errors.");
    }

    /** Builds the request from the {@code --filter} flags. */
    public static ListTasksRequest filter(Invocation invocation) {
        FilterFlag filters = new FilterFlag(invocation.flags(), "desired-state", "id", "name", "node");
        ListTasksRequest.Builder request =
                ListTasksRequest.newBuilder().addAllIds(filters.valuesOf("id")).addAllNames(filters.valuesOf("name"))
                        .setWithRetainedFailures(true)
                        .setConsistency(StaleReads.consistency(invocation.flags()));
        for (String state : filters.valuesOf("desired-state")) {
            request.addDesiredStates(parseTaskState(state));
        }
        for (String node : filters.valuesOf("node")) {
            request.addNodes(node.equals("self") ? selfNodeId(invocation) : node);
        }
        return request.build();
    }

    private static TaskState parseTaskState(String value) {
        for (TaskState state : TaskState.values()) {
            if (state != TaskState.UNRECOGNIZED && DockerText.of(state).equals(value.toLowerCase(Locale.ROOT))) {
                return state;
            }
        }
        throw Flags.invalid("--filter desired-state", value, "a state such as running, ready, shutdown");
    }

    private static String selfNodeId(Invocation invocation) {
        ListNodesRequest request =
                ListNodesRequest.newBuilder().setConsistency(StaleReads.consistency(invocation.flags())).build();
        for (NodeView node : invocation.client().call(request, ListNodesResponse.getDefaultInstance()).getNodesList()) {
            if (node.getSelf()) {
                return node.getNode().getId();
            }
        }
        return "self";
    }

    /** Prints the tasks according to {@code --format}. */
    public static void print(List<TaskView> tasks, Invocation invocation) {
        Flags flags = invocation.flags();
        boolean noTrunc = flags.isSet("--no-trunc");
        boolean showIds = flags.isSet("--no-resolve");
        String format = flags.value("--format");
        tasks.sort(new ByNameNewestFirst(showIds));
        if (flags.isSet("--quiet") && format == null) {
            for (TaskView task : tasks) {
                invocation.out().append(noTrunc ? task.getTask().getId() : DockerText.shortId(task.getTask().getId()))
                        .append('\n');
            }
            return;
        }
        Listing listing = new Listing(List.of(new Listing.Column("ID", "ID"), new Listing.Column("Name", "NAME"),
                new Listing.Column("Image", "IMAGE"), new Listing.Column("Node", "NODE"),
                new Listing.Column("DesiredState", "DESIRED STATE"),
                new Listing.Column("CurrentState", "CURRENT STATE"),
                new Listing.Column("Error", "ERROR"), new Listing.Column("Ports", "PORTS"),
                new Listing.Column("Release", "RELEASE", needsReleases(tasks)),
                new Listing.Column("StopCause", "STOP CAUSE",
                        tasks.stream().anyMatch(view -> !stopCause(view.getTask()).isEmpty())),
                new Listing.Column("ShortDigest", "DIGEST", false), new Listing.Column("Commit", "COMMIT", false),
                new Listing.Column("Message", "MESSAGE", false)));
        String previous = "";
        for (TaskView view : tasks) {
            Task task = view.getTask();
            Release release = view.getRelease();
            String name = name(view, showIds);
            boolean replaced = name.equals(previous) && Listing.isTable(format);
            listing.add(noTrunc ? task.getId() : DockerText.shortId(task.getId()), replaced ? " \\_ " + name : name,
                    noTrunc ? view.getImage() : DockerText.withoutDigest(view.getImage()),
                    showIds ? task.getNodeId() : view.getNodeName(),
                    DockerText.capitalize(DockerText.of(task.getDesired().getState())), currentState(view, invocation),
                    error(view, noTrunc, invocation),
                    PortListText.print(task.getStatus().getContainer().getPortsList()),
                    ReleaseText.format(noTrunc
                            ? release
                            : release.toBuilder().setMessage(truncate(release.getMessage())).build()),
                    stopCause(task), ReleaseText.shortDigest(release.getDigest()),
                    ReleaseText.shortCommit(release.getCommit()),
                    release.getMessage());
            previous = name;
        }
        FormatFlags.print(listing, invocation);
    }

    private static String stopCause(Task task) {
        return DockerText.of(task.getDesired().getStopCause());
    }

    /** The table has only Docker's columns while those tell the releases apart. */
    private static boolean needsReleases(List<TaskView> tasks) {
        return tasks.stream().map(TaskView::getRelease).anyMatch(ReleaseText::isNamed)
                || ImageNames.areAmbiguous(tasks, TaskView::getImage, view -> view.getRelease().getDigest());
    }

    private static String name(TaskView view, boolean showIds) {
        Task task = view.getTask();
        String service = showIds || view.getServiceName().isEmpty() ? task.getServiceId() : view.getServiceName();
        return service + "."
                + (task.getOnlyNodeId().isEmpty() ? Integer.toString(task.getSlot()) : task.getOnlyNodeId());
    }

    private static String currentState(TaskView view, Invocation invocation) {
        Task task = view.getTask();
        return DockerText.capitalize(DockerText.of(task.getStatus().getState())) + " "
                + HumanDuration.ago(DockerText.since(task.getStatus().getAt(), invocation.environment().time().now()))
                + (view.getPrimary() ? " (primary)" : "");
    }

    /**
     * Returns the task's error. Errors are truncated only on a terminal. The reason why a slot is not running is never
     * truncated, because its end states if and when the slot is retried.
     */
    private static String error(TaskView view, boolean noTrunc, Invocation invocation) {
        String error = view.getTask().getStatus().getError();
        List<String> stopNotes = stopNotes(view.getTask().getStatus());
        if (!stopNotes.isEmpty()) {
            String problem = error.isEmpty() && view.getTrouble().isEmpty()
                    ? ""
                    : TaskProblemText.describe(view).replace('\n', ' ') + "; ";
            return "\"" + problem + String.join("; ", stopNotes) + "\"";
        }
        if (error.isEmpty() || !view.getTrouble().isEmpty()) {
            String problem = TaskProblemText.describe(view, invocation.environment().time().now()).replace('\n', ' ');
            return problem.isEmpty() ? "" : "\"" + problem + "\"";
        }
        String text = !noTrunc && invocation.environment().screen().isTerminal() ? truncate(error) : error;
        return "\"" + text.replace('\n', ' ') + "\"";
    }

    /** Returns what went wrong in the task's stop. */
    private static List<String> stopNotes(TaskStatus status) {
        List<String> notes = new ArrayList<>();
        if (status.getContainer().hasFailedHook()) {
            notes.add(LifecycleHooks.describe(status.getContainer().getFailedHook()));
        }
        if (status.getContainer().hasKilledAfter()) {
            notes.add(status.getMessage() + " (--stop-grace-period)");
        }
        return notes;
    }

    private static String truncate(String text) {
        return text.codePointCount(0, text.length()) > MAX_TEXT_LENGTH
                ? text.substring(0, text.offsetByCodePoints(0, MAX_TEXT_LENGTH - 1)) + "…"
                : text;
    }

    private record ByNameNewestFirst(boolean showIds) implements Comparator<TaskView> {
        @Override
        public int compare(TaskView left, TaskView right) {
            int byName = NaturalOrder.compare(name(left, showIds), name(right, showIds));
            return byName != 0
                    ? byName
                    : Long.compareUnsigned(right.getTask().getMeta().getCreatedVersion(),
                            left.getTask().getMeta().getCreatedVersion());
        }
    }
}
