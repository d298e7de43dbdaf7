package dev.mure.manager.planning.explain;

import dev.mure.manager.planning.NodeTrouble;
import dev.mure.manager.planning.Obstacle;
import dev.mure.manager.planning.OwnPorts;
import dev.mure.manager.planning.rollout.Rollback;
import dev.mure.manager.planning.scheduler.ClusterRoom;
import dev.mure.manager.planning.scheduler.RefusingNode;
import dev.mure.manager.planning.scheduler.Shortage;
import dev.mure.manager.planning.storage.DataLocator;
import dev.mure.manager.state.spec.FilledSpec;
import dev.mure.manager.state.spec.NodeReference;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.HostPort;
import dev.mure.node.ShellText;
import dev.mure.node.registry.RegistryName;
import dev.mure.spec.Constraints;
import dev.mure.spec.MountText;
import dev.mure.v1.Action;
import dev.mure.v1.IngressPort;
import dev.mure.v1.MachineRange;
import dev.mure.v1.Mount;
import dev.mure.v1.Node;
import dev.mure.v1.PortConfig;
import dev.mure.v1.Revision;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import dev.mure.v1.TaskSpec;
import dev.mure.v1.TaskState;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** The one thing to do about a trouble: what leads back to a good state soonest and loses nothing. */
final class NextStep {

    /**
     * What to do.
     *
     * @param command that does it; empty if there is none
     * @param action the same for programs, where one request does it
     */
    record Step(String words, String command, Optional<Action> action) {

        Step(String words, String command) {
            this(words, command, Optional.empty());
        }

        Step by(Action.Kind kind, Service service) {
            return by(kind, service.getId(), service.getName());
        }

        Step by(Action.Kind kind, Node node) {
            return by(kind, node.getId(), node.getName());
        }

        Step by(Action.Kind kind, String target, String name) {
            return new Step(words, command,
                    Optional.of(Action.newBuilder().setKind(kind).setTarget(target).setTargetName(name).build()));
        }
    }

    private static final String NODE_LABEL = "node.labels.";
    private static final String ADD_NODE = "mure swarm join-token worker";
    private static final String CPU_LIMIT = "resources.limits.nano_cpus";

    private final ClusterState state;

    NextStep(ClusterState state) {
        this.state = state;
    }

    Step of(Cause cause) {
        return switch (cause) {
            case Cause.Leaderless(Trouble trouble, String _) -> trouble == Trouble.QUORUM_LOST
                    ? new Step("start the missing managers again", "systemctl start mure-manager")
                    : new Step("wait a moment; if none is elected, look at the managers", "mure swarm status");
            case Cause.RootOutOfTime _ ->
                    new Step("replace it when the clocks of the managers are right", "mure swarm ca --rotate");
            case Cause.SilentManager(Node node, var _) ->
                    new Step("on " + node.getName() + ", start it again", "systemctl start mure-manager");
            case Cause.ClosedNode(Node node, NodeTrouble why) -> repair(node, why);
            case Cause.Draining(Node _, var tasks) -> tasks.stream()
                    .flatMap(task -> task.behind().stream())
                    .findFirst()
                    .map(this::of)
                    .orElseGet(() -> new Step("wait for them", ""));
            case Cause.Detour(Node node, MachineRange way, var _) -> way.getSubnet().endsWith("/0")
                    ? new Step("on " + node.getName() + ", have its exact routes go before that to everywhere",
                            "ip rule add priority 100 lookup main suppress_prefixlength 0")
                    : new Step("on " + node.getName() + ", have " + way.getInterface()
                            + " leave these addresses out, or move the services to a new network",
                            "mure network create NAME");
            case Cause.OutdatedNetwork(Node node, String network, var tasks) -> tasks.isEmpty()
                    ? new Step("on " + node.getName() + ", end them; this lists them",
                            "docker ps --filter network=" + ShellText.quoted(network))
                    : new Step("have its tasks leave " + node.getName() + " for a moment, then make it active again",
                            "mure node update --availability drain " + ShellText.quoted(node.getName()))
                            .by(Action.Kind.DRAIN_NODE, node);
            case Cause.AvoidedNode(Node node, Service service, Task failed) -> ofFailure(FailureWords.of(failed),
                    failed, service)
                    .orElseGet(() -> new Step("find out what " + node.getName() + " has not that others have", ""));
            case Cause.Unplaced unplaced -> place(unplaced);
            case Cause.DataAway(Task task, Optional<Node> holder) -> holder
                    .filter(node -> !node.getLeaving() && meetsConstraints(task, node))
                    .flatMap(node -> NodeTrouble.of(node).map(why -> repair(node, why)))
                    .orElseGet(() -> new Step("if the data there is not needed any more, let it start elsewhere",
                            "mure volume release " + volume(task))
                            .by(Action.Kind.RELEASE_VOLUME, volume(task), volume(task)));
            case Cause.NodeAway(Task task) -> state.node(task.getNodeId())
                    .flatMap(node -> NodeTrouble.of(node).map(why -> repair(node, why)))
                    .orElseGet(() -> new Step("wait", ""));
            case Cause.Failed(Trouble trouble, Task task, int _, long _) -> afterFailure(trouble, task);
            case Cause.GivenUp(Task task) -> new Step("when the reason is mended, have it started again",
                    "mure service update --force " + serviceName(task))
                    .by(Action.Kind.RESTART, task.getServiceId(), serviceName(task));
            case Cause.Slow(Task task) -> new Step("wait; the agent's log on " + nodeName(task) + " says what it does",
                    "journalctl -u mure-agent");
            case Cause.Stopped stopped -> goOn(stopped);
            case Cause.ClosedPort(Service service, ClosedPorts.Closed closed) -> new Step(
                    "end that program on " + closed.nodes().getFirst().node().getName() + ", or publish another port",
                    publish(closed.port(), free(closed.port()), service.getName()));
            case Cause.Nowhere(Trouble trouble, Service service, String _) -> switch (trouble) {
                case NO_NODES -> new Step("add a node", ADD_NODE);
                case CONSTRAINT_NOT_MET -> label(service,
                        state.currentRevision(service).map(Revision::getTask).orElseGet(TaskSpec::getDefaultInstance),
                        inUse(ClusterRoom.candidates(state)));
                default -> takeIntoUse(List.copyOf(state.nodes()));
            };
            case Cause.Remains(Service _, List<Task> tasks) -> tasks.stream()
                    .flatMap(task -> state.node(task.getNodeId()).stream())
                    .filter(node -> NodeTrouble.of(node).filter(why -> why.kind() == NodeTrouble.Kind.DOWN).isPresent())
                    .findFirst()
                    .map(node -> new Step("start " + node.getName() + " again, or forget it if it is gone for good",
                            "mure node rm " + ShellText.quoted(NodeReference.of(state, node)))
                            .by(Action.Kind.REMOVE_NODE, node))
                    .orElseGet(() -> new Step("wait; the agent's log on " + nodeName(tasks.getFirst())
                            + " says what holds it up", "journalctl -u mure-agent"));
        };
    }

    // ---- nodes

    private Step repair(Node node, NodeTrouble why) {
        String name = NodeReference.of(state, node);
        return switch (why.kind()) {
            case DRAINED, PAUSED -> new Step("take " + name + " into use again",
                    "mure node update --availability active " + ShellText.quoted(name))
                    .by(Action.Kind.ACTIVATE_NODE, node);
            case ENGINE -> new Step(
                    "on " + name + ", start the container engine; to restart one that hangs ends its containers"
                            + " unless it has live-restore",
                    "systemctl start docker");
            case DOWN -> new Step("on " + name + ", start the agent again; if the machine is gone for good,"
                    + " 'mure node rm " + ShellText.quoted(name) + "'", "systemctl start mure-agent");
        };
    }

    /** What a user took out of use comes first: that is one command. */
    private Step takeIntoUse(List<Node> nodes) {
        return nodes.stream()
                .flatMap(node -> NodeTrouble.of(node).map(why -> new Cause.ClosedNode(node, why)).stream())
                .max(Comparator.comparing(closed -> switch (closed.why().kind()) {
                    case PAUSED -> 3;
                    case DRAINED -> 2;
                    case ENGINE -> 1;
                    case DOWN -> 0;
                }))
                .map(closed -> repair(closed.node(), closed.why()))
                .orElseGet(() -> new Step("add a node", ADD_NODE));
    }

    // ---- tasks without a node

    private Step place(Cause.Unplaced unplaced) {
        Service service = state.service(unplaced.task().getServiceId()).orElseGet(Service::getDefaultInstance);
        List<RefusingNode> refusing = unplaced.refusing();
        List<RefusingNode> suitable = refusing.stream().filter(node -> node.lasting().isEmpty()).toList();
        return switch (unplaced.trouble()) {
            case NODES_NOT_IN_USE -> takeIntoUse(suitable.stream().map(RefusingNode::node).toList());
            case NO_CPUS -> room(service, suitable, Shortage.Resource.CPUS, "--reserve-cpu");
            case NO_MEMORY -> room(service, suitable, Shortage.Resource.MEMORY, "--reserve-memory");
            case CONSTRAINT_NOT_MET ->
                    label(service, spec(unplaced.task()),
                            inUse(refusing.stream().map(RefusingNode::node).toList()));
            case OLDER_AGENT -> new Step("install this version of Mure on " + nameOf(refusing, Obstacle.OLDER_AGENT)
                    + " and restart its agent", "systemctl restart mure-agent");
            case NOT_SUPPORTED -> unsupported(service, refusing);
            case NO_NETWORKS -> networks(refusing);
            case NO_ADDRESS -> new Step("make a larger network and move the service there",
                    "mure network create --subnet RANGE NAME");
            case NO_GENERIC_RESOURCE ->
                    new Step("wait until it is free, declare it on a node that has it, or do without",
                            "mure service update " + spec(unplaced.task()).getResources().getReservations()
                                    .getGenericResourcesList().stream()
                                    .map(resource -> "--generic-resource-rm "
                                            + resource.getDiscreteResourceSpec().getKind() + ' ')
                                    .collect(Collectors.joining()) + service.getName());
            case MAX_REPLICAS_REACHED -> new Step("add a node, or let one have more tasks of the service",
                    "mure service update --replicas-max-per-node "
                            + (spec(unplaced.task()).getPlacement().getMaxReplicas() + 1) + ' ' + service.getName());
            case PORT_TAKEN -> port(service, unplaced.task(), suitable);
            case VOLUME_BEING_REMOVED -> new Step("wait until the volume is removed", "mure volume ls");
            default -> new Step("add a node", ADD_NODE);
        };
    }

    /** Asking for a little less is a way only where most of it is there. */
    private static Step room(Service service, List<RefusingNode> suitable, Shortage.Resource resource, String flag) {
        return suitable.stream()
                .flatMap(node -> node.shortages().stream())
                .filter(shortage -> shortage.resource() == resource)
                .max(Comparator.comparingLong(Shortage::left))
                .filter(shortage -> shortage.left() * 2 >= shortage.wanted())
                .map(shortage -> new Step("reserve less, or add a node",
                        "mure service update " + flag + ' ' + shortage.amount(shortage.left()) + ' '
                                + service.getName()))
                .orElseGet(() -> new Step("add a node that is large enough, or reserve less", ADD_NODE));
    }

    /** @param node one of those that don't meet the constraints */
    private Step label(Service service, TaskSpec spec, Optional<Node> node) {
        String unmet = node.flatMap(one -> Constraints.of(spec.getPlacement()).unmetBy(one)).orElse("");
        int equals = unmet.indexOf("==");
        if (node.isEmpty() || !unmet.startsWith(NODE_LABEL) || equals < 0) {
            return new Step("add a node that meets it, or do without",
                    "mure service update --constraint-rm " + ShellText.quoted(unmet) + ' ' + service.getName());
        }
        String label =
                unmet.substring(NODE_LABEL.length(), equals).strip() + '=' + unmet.substring(equals + 2).strip();
        return new Step("label a node that is to run it",
                "mure node update --label-add " + ShellText.quoted(label) + ' '
                        + ShellText.quoted(NodeReference.of(state, node.get())));
    }

    /** Best one that takes tasks. */
    private static Optional<Node> inUse(List<Node> nodes) {
        return nodes.stream().filter(node -> NodeTrouble.of(node).isEmpty()).findFirst()
                .or(() -> nodes.stream().findFirst());
    }

    private static Step unsupported(Service service, List<RefusingNode> refusing) {
        boolean limit =
                refusing.stream().anyMatch(node -> node.reasons().stream().anyMatch(why -> why.endsWith(CPU_LIMIT)));
        return limit
                ? new Step("do without the limit, or have the machine's kernel offer the cgroup controller 'cpu'",
                        "mure service update --limit-cpu 0 " + service.getName())
                : new Step("do without it, or add a node whose runtime can do it", ADD_NODE);
    }

    private static Step networks(List<RefusingNode> refusing) {
        String node = nameOf(refusing, Obstacle.NETWORK);
        return refusing.stream().flatMap(one -> one.reasons().stream()).anyMatch(why -> why.contains(" overlaps "))
                ? new Step("move the service to a network that has no addresses of the machine's own",
                        "mure network create NAME")
                : new Step("on " + node + ", give the agent what it lacks and restart it, or add a node",
                        "systemctl restart mure-agent");
    }

    /** A service that is in its own way has more tasks than nodes; one that is in another's way takes the next port. */
    private Step port(Service service, Task task, List<RefusingNode> suitable) {
        List<RefusingNode> taken = suitable.stream().filter(node -> node.obstacle() == Obstacle.HOST_PORT).toList();
        boolean ownTasks = taken.stream()
                .flatMap(node -> node.reasons().stream())
                .allMatch(why -> why.contains(" is held by " + service.getName() + '.'));
        if (ownTasks && service.hasReplicated()) {
            return new Step("add a node, or have no more tasks than nodes: each can give the port to one only",
                    "mure service scale " + service.getName() + '=' + taken.size());
        }
        return spec(task).getPortsList()
                .stream()
                .filter(port -> suitable.stream().anyMatch(node -> isHeld(port, port.getPublishedPort(), node.node())))
                .findFirst()
                .map(port -> new Step("publish another port", publish(port, free(port, suitable), service.getName())))
                .orElseGet(() -> new Step("publish another port", ""));
    }

    private int free(PortConfig port, List<RefusingNode> nodes) {
        int next = port.getPublishedPort() % 65_535 + 1;
        while (anyHolds(port, next, nodes)) {
            next = next % 65_535 + 1;
        }
        return next;
    }

    private boolean anyHolds(PortConfig port, int number, List<RefusingNode> nodes) {
        return nodes.stream().anyMatch(node -> isHeld(port, number, node.node()));
    }

    private boolean isHeld(PortConfig port, int number, Node node) {
        PortConfig.Protocol protocol =
                port.getProtocol() == PortConfig.Protocol.UDP ? PortConfig.Protocol.UDP : PortConfig.Protocol.TCP;
        return state.loadOn(node.getId()).holders(new HostPort(protocol, number)) > 0;
    }

    private static String publish(PortConfig port, int published, String service) {
        String protocol = port.getProtocol() == PortConfig.Protocol.UDP ? "udp" : "tcp";
        return "mure service update --publish-rm " + port.getTargetPort() + '/' + protocol
                + " --publish-add mode=host,target="
                + port.getTargetPort() + ",published=" + published + ",protocol=" + protocol + ' ' + service;
    }

    /** The next one that nobody is known to have on any node. */
    private int free(IngressPort port) {
        PortConfig onNodes = PortConfig.newBuilder().setProtocol(port.getProtocol()).build();
        Set<HostPort> taken = Stream.concat(
                state.services().stream().flatMap(service -> service.getEndpoint().getPortsList().stream())
                        .map(HostPort::of),
                state.nodes().stream().flatMap(node -> node.getDescription().getClosedPortsList().stream())
                        .map(closed -> new HostPort(closed.getProtocol(), closed.getNumber())))
                .collect(Collectors.toSet());
        Set<Integer> ofMure = OwnPorts.of(state).keySet();
        return IntStream.iterate(port.getPublishedPort() % 65_535 + 1, next -> next % 65_535 + 1)
                .filter(next -> !taken.contains(new HostPort(HostPort.of(port).protocol(), next))
                        && !ofMure.contains(next)
                        && state.nodes().stream().noneMatch(node -> isHeld(onNodes, next, node)))
                .findFirst()
                .orElseThrow();
    }

    private static String publish(IngressPort port, int published, String service) {
        String protocol = port.getProtocol() == PortConfig.Protocol.UDP ? "udp" : "tcp";
        String target = ",target=" + port.getTargetPort() + ",protocol=" + protocol
                + (port.getOnlyAt().isEmpty() ? "" : ",only-at=" + port.getOnlyAt())
                + (port.getClientAddressKept() ? ",client-address=kept" : "");
        return "mure service update --publish-rm published=" + port.getPublishedPort() + target
                + " --publish-add published=" + published + target + ' ' + service;
    }

    // ---- tasks that failed

    private Step afterFailure(Trouble trouble, Task failed) {
        Service service = state.service(failed.getServiceId()).orElseGet(Service::getDefaultInstance);
        return ofFailure(trouble, failed, service)
                .orElseGet(
                        () -> new Step("wait for the next try; the agent's log on " + nodeName(failed) + " says more",
                                "journalctl -u mure-agent"));
    }

    private Optional<Step> ofFailure(Trouble trouble, Task failed, Service service) {
        String name = service.getName();
        TaskSpec spec = spec(failed);
        String update = "mure service update ";
        return Optional.ofNullable(switch (trouble) {
            case REGISTRY_LOGIN_MISSING,
                    REGISTRY_LOGIN_REFUSED -> new Step("log in where you run this, and send the login along",
                            RegistryName.loginCommand(RegistryName.of(spec.getContainer().getImage())) + " && " + update
                                    + "--with-registry-auth " + name);
            case REGISTRY_BUSY ->
                    new Step("wait: it is asked again by itself, and what runs goes on; some give more to those who"
                            + " log in and send the login along with 'mure service update --with-registry-auth " + name
                            + "'", "");
            case REGISTRY_UNREACHABLE ->
                    new Step("wait; if it is there, see on " + nodeName(failed) + " what keeps them apart",
                            "docker pull " + ShellText.quoted(spec.getContainer().getImage()));
            case DISK_FULL -> hasEngine(failed)
                    ? new Step("make room on " + nodeName(failed) + ", for example there with",
                            "docker image prune --all")
                    : new Step("make room on " + nodeName(failed) + "; there this says which disk is full", "df -h");
            case PORT_TAKEN_BY_OTHERS -> spec.getPortsList()
                    .stream()
                    .filter(port -> port.getPublishedPort() != 0)
                    .findFirst()
                    .map(port -> new Step(
                            "end the program on " + nodeName(failed) + " that has the port, or publish another",
                            publish(port, free(port, List.of()), name)))
                    .orElse(null);
            case MOUNT_REFUSED -> spec.getContainer()
                    .getMountsList()
                    .stream()
                    .filter(mount -> mount.getType() == Mount.Type.BIND)
                    .findFirst()
                    .map(mount -> new Step("on " + nodeName(failed) + ", make the folder",
                            "mkdir -p " + ShellText.quoted(mount.getSource())))
                    .orElseGet(
                            () -> new Step("mend the mount", update + "--mount-rm TARGET --mount-add MOUNT " + name));
            case VOLUME_DIFFERS -> spec.getContainer()
                    .getMountsList()
                    .stream()
                    .filter(mount -> failed.getStatus().getError().startsWith("volume " + mount.getSource() + " is "))
                    .findFirst()
                    .map(mount -> new Step("give the volume with the new options another name",
                            update + "--mount-rm " + ShellText.quoted(mount.getTarget()) + " --mount-add "
                                    + ShellText.quoted(
                                            MountText.of(mount.toBuilder().setSource(mount.getSource() + "-2").build()))
                                    + ' ' + name))
                    .orElse(null);
            case FILE_MISSING ->
                    new Step("make it again, then have the service refer to the new one", missingFile(failed, name));
            case OUT_OF_MEMORY -> memory(spec, name);
            case PROGRAM_KILLED -> new Step(
                    "if it was the machine, the kernel's log on " + nodeName(failed) + " names what it killed",
                    "journalctl -k | grep -i 'out of memory'");
            case IMAGE_MISSING, COMMAND_MISSING, UNHEALTHY, PROGRAM_ENDED ->
                    back(service, failed).orElseGet(() -> switch (trouble) {
                        case IMAGE_MISSING -> new Step("push that image, or name one that the registry has",
                                update + "--image IMAGE " + name)
                                .by(Action.Kind.UPDATE_IMAGE, service);
                        case COMMAND_MISSING ->
                                new Step("name a command that the image has", update + "--entrypoint COMMAND " + name);
                        case UNHEALTHY -> new Step(
                                "mend what the check found; if the program only takes long to start, give it time",
                                update + "--health-start-period 1m " + name);
                        default -> failed.getStatus().getState() == TaskState.TASK_STATE_COMPLETE
                                ? new Step("if it is there to end, say so; else mend what makes it end",
                                        update + "--restart-condition on-failure " + name)
                                : new Step("mend what its last words say, in the image or in its options",
                                        update + "--image IMAGE " + name)
                                        .by(Action.Kind.UPDATE_IMAGE, service);
                    });
            default -> null;
        });
    }

    private boolean hasEngine(Task task) {
        return state.node(task.getNodeId()).filter(node -> node.getDescription().getRuntime().equals("process"))
                .isEmpty();
    }

    /** Where the same service worked before, that is the way out; what failed can be mended in peace. */
    private Optional<Step> back(Service service, Task failed) {
        return failed.getRevision() == service.getRevision()
                ? Rollback.target(state, service)
                        .map(good -> new Step("go back to revision " + good.getNumber() + ", which worked",
                                "mure service rollback " + service.getName())
                                .by(Action.Kind.ROLL_BACK, service))
                : Optional.empty();
    }

    private static Step memory(TaskSpec spec, String service) {
        long limit = spec.getResources().getLimits().getMemoryBytes();
        return limit > 0
                ? new Step("give it more", "mure service update --limit-memory "
                        + new Shortage(Shortage.Resource.MEMORY, limit, 0).amount(2 * limit) + ' ' + service)
                : new Step("reserve what it needs, so that it goes where there is room",
                        "mure service update --reserve-memory BYTES " + service);
    }

    private static String missingFile(Task failed, String service) {
        String[] words = failed.getStatus().getError().split(" ", 3);
        return "mure " + words[0] + " create " + words[1] + " FILE && mure service update --" + words[0] + "-rm "
                + words[1] + " --"
                + words[0] + "-add " + words[1] + ' ' + service;
    }

    // ---- updates

    private Step goOn(Cause.Stopped stopped) {
        String name = stopped.service().getName();
        return switch (stopped.trouble()) {
            case UPDATE_FAILED, UPDATE_STUCK -> Rollback.target(state, stopped.service())
                    .map(good -> new Step("go back to revision " + good.getNumber() + ", or update to a mended image",
                            "mure service rollback " + name)
                            .by(Action.Kind.ROLL_BACK, stopped.service()))
                    .orElseGet(() -> new Step("update to a mended image", "mure service update --image IMAGE " + name)
                            .by(Action.Kind.UPDATE_IMAGE, stopped.service()));
            case CANARY_WAITS -> new Step("look whether the new tasks are good, then go on; 'mure rollout abort " + name
                    + "' goes back", "mure rollout promote " + name)
                    .by(Action.Kind.PROMOTE, stopped.service());
            case ROLLED_BACK ->
                    new Step("mend what failed, then update again", "mure service update --image IMAGE " + name)
                            .by(Action.Kind.UPDATE_IMAGE, stopped.service());
            default -> new Step("go on; 'mure rollout abort " + name + "' goes back", "mure rollout resume " + name)
                    .by(Action.Kind.RESUME, stopped.service());
        };
    }

    // ---- names

    private TaskSpec spec(Task task) {
        return FilledSpec.of(state, task);
    }

    /** One that keeps it from other nodes. */
    private String volume(Task task) {
        return new DataLocator(state).binding(task).keySet().stream().findFirst().orElse("VOLUME");
    }

    private boolean meetsConstraints(Task task, Node node) {
        return Constraints.met(spec(task).getPlacement(), node);
    }

    private String serviceName(Task task) {
        return state.service(task.getServiceId()).map(Service::getName).orElse("SERVICE");
    }

    private String nodeName(Task task) {
        return state.node(task.getNodeId()).map(Node::getName).orElse("its node");
    }

    private static String nameOf(List<RefusingNode> refusing, Obstacle lasting) {
        return refusing.stream()
                .filter(node -> node.lasting().filter(lasting::equals).isPresent())
                .map(node -> node.node().getName())
                .findFirst()
                .orElse("a node");
    }
}
