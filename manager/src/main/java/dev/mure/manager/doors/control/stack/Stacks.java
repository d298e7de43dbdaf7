package dev.mure.manager.doors.control.stack;

import dev.mure.manager.doors.control.Lookup;
import dev.mure.manager.doors.control.service.ServiceViews;
import dev.mure.manager.planning.stack.StackOrder;
import dev.mure.manager.planning.stack.Standing;
import dev.mure.manager.replication.leader.Refusal;
import dev.mure.manager.state.spec.StackLabel;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.NamedObject;
import dev.mure.v1.NamedObject.KindCase;
import dev.mure.v1.Service;
import dev.mure.v1.Stack;
import dev.mure.v1.StackRollout;
import dev.mure.v1.StackServiceView;
import dev.mure.v1.StackServiceView.Progress;
import dev.mure.v1.StackStep;
import dev.mure.v1.StackView;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The stacks that there are, by whomever they were deployed, and how users see them. */
final class Stacks {

    private final ClusterState state;
    private final long nowMillis;

    Stacks(ClusterState state, long nowMillis) {
        this.state = state;
        this.nowMillis = nowMillis;
    }

    static Refusal notFound(String name) {
        return new Refusal(Refusal.Kind.NOT_FOUND, "stack " + Lookup.plain(name) + " not found");
    }

    /** One that was deployed as one. */
    static NamedObject find(ClusterState state, String name) throws Refusal {
        Optional<NamedObject> known =
                state.objectNamed(KindCase.STACK, name).filter(object -> !object.getStack().getRemoved());
        if (known.isPresent()) {
            return known.get();
        }
        throw services(state, name).isEmpty()
                ? notFound(name)
                : new Refusal(Refusal.Kind.FAILED_PRECONDITION, "stack " + Lookup.plain(name)
                        + " was not deployed as one: 'mure stack deploy' does that");
    }

    static List<Service> services(ClusterState state, String name) {
        return state.services()
                .stream()
                .filter(service -> !service.getRemoved() && StackLabel.names(service.getLabelsList(), name))
                .sorted(Comparator.comparing(Service::getName))
                .toList();
    }

    SortedSet<String> names() {
        return Stream.concat(
                state.services().stream().filter(service -> !service.getRemoved())
                        .flatMap(service -> StackLabel.in(service.getLabelsList()).stream()),
                state.objects(KindCase.STACK).stream().filter(object -> !object.getStack().getRemoved())
                        .map(NamedObject::getName))
                .collect(Collectors.toCollection(TreeSet::new));
    }

    StackView view(String name) {
        Optional<Stack> known = state.objectNamed(KindCase.STACK, name).map(NamedObject::getStack);
        StackRollout rollout = known.map(Stack::getRollout).orElse(StackRollout.getDefaultInstance());
        StackView.Builder view = StackView.newBuilder()
                .setName(name)
                .setState(rollout.getState())
                .setMessage(rollout.getMessage())
                .setAuthor(rollout.getAuthor())
                .setFailedService(rollout.getFailedService())
                .setCanRollBack(known.flatMap(RollBackStack::target).isPresent());
        if (rollout.hasStartedAt()) {
            view.setStartedAt(rollout.getStartedAt());
        }
        if (rollout.hasFailure()) {
            view.setFailure(rollout.getFailure());
        }
        if (rollout.hasEndedAt()) {
            view.setEndedAt(rollout.getEndedAt());
        }
        Map<String, Service> services = services(state, name).stream()
                .collect(Collectors.toMap(Service::getName, Function.identity()));
        List<StackStep> steps = StackOrder.of(rollout.getStepsList());
        steps.stream()
                .filter(step -> services.containsKey(step.getServiceName()) || step.hasNext())
                .map(step -> view(step, steps, rollout, Optional.ofNullable(services.get(step.getServiceName()))))
                .forEach(view::addServices);
        services.values()
                .stream()
                .filter(service -> steps.stream().noneMatch(step -> step.getServiceName().equals(service.getName())))
                .sorted(Comparator.comparing(Service::getName))
                .map(service -> counted(StackServiceView.newBuilder(), Optional.of(service)).build())
                .forEach(view::addServices);
        return view.build();
    }

    private StackServiceView view(StackStep step, Collection<StackStep> steps, StackRollout rollout,
            Optional<Service> service) {
        StackServiceView.Builder view = counted(StackServiceView.newBuilder(), service)
                .setName(step.getServiceName())
                .addAllDependsOn(step.getDependsOnList());
        if (step.getBegunClockMillis() == 0) {
            return step.hasNext()
                    ? view.setProgress(Progress.WAITING).setMessage(awaited(step, steps)).build()
                    : view.build();
        }
        if (service.isEmpty() || !DeployStack.isOpen(rollout)) {
            return view.build();
        }
        boolean back = StackProgress.goesBack(rollout);
        Standing standing = Standing.of(state, service.get(), back, step.getBegunClockMillis(), nowMillis);
        return view.setProgress(switch (standing.kind()) {
            case UNDER_WAY -> Progress.UNDER_WAY;
            case UP, GOOD -> Progress.DONE;
            case FAILED -> Progress.FAILED;
        }).setMessage(standing.words()).build();
    }

    private String awaited(StackStep step, Collection<StackStep> steps) {
        return "waits for " + steps.stream()
                .filter(other -> step.getDependsOnList().contains(other.getServiceName()))
                .filter(other -> other.hasNext() && (other.getBegunClockMillis() == 0 || !isUp(other)))
                .map(StackStep::getServiceName)
                .collect(Collectors.joining(", "));
    }

    private boolean isUp(StackStep step) {
        return state.serviceByName(step.getServiceName())
                .filter(service -> !Standing.of(state, service, false, step.getBegunClockMillis(), nowMillis).up())
                .isEmpty();
    }

    private StackServiceView.Builder counted(StackServiceView.Builder view, Optional<Service> service) {
        service.map(new ServiceViews(state)::service).ifPresent(shown -> view.setName(shown.getSpec().getName())
                .setRunningTasks(shown.getRunningTasks())
                .setDesiredTasks(shown.getDesiredTasks()));
        return view;
    }
}
