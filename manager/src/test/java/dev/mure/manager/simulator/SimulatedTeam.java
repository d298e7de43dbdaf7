package dev.mure.manager.simulator;

import dev.mure.manager.api.control.stack.StackViews;
import dev.mure.manager.operations.stack.StackDecisions;
import dev.mure.manager.planning.explain.Explanations;
import dev.mure.manager.planning.explain.ManagerObservations;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Explanation;
import dev.mure.v1.Node;
import dev.mure.v1.RolloutState;
import dev.mure.v1.StackView;
import dev.mure.v1.UpdateConfig.FailureAction;
import dev.mure.v1.Urgency;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;

/** Does in random order what a team does to its stack in a month, and repairs the site by following explanations. */
final class SimulatedTeam {

    private static final int ACTIONS = 14;
    /** Per service. With a new build and a new password, any of the three other combinations may be the right one. */
    private static final int MAX_REPAIR_STEPS = 3;
    private static final int CHECK_INTERVAL_SECONDS = 5;
    /** Long enough for a verdict and the rollback that follows it. */
    private static final int SETTLE_SECONDS = 180;
    private static final int MAX_DEPLOYMENT_SECONDS = 1_500;

    private final Simulation simulation;
    private final Random random;
    private final SimulatedSite site;
    private final TeamOracle oracle;
    private final TeamCommands commands;
    private final FailureAction failureAction;
    private int lastBuild;
    private int lastPassword;

    SimulatedTeam(Simulation simulation) {
        this.simulation = simulation;
        random = simulation.random();
        site = new SimulatedSite(simulation);
        oracle = new TeamOracle(simulation, site);
        failureAction = random.nextInt(4) == 0 ? FailureAction.PAUSE : FailureAction.ROLLBACK;
        commands = new TeamCommands(simulation, site, oracle, failureAction);
    }

    String story() {
        return oracle.story();
    }

    /** Throws if a rule is violated. */
    void run() {
        simulation.start();
        pass(5);
        oracle.log("failure action " + failureAction);
        site.acceptPassword(nextPassword());
        commands.prepare(site.acceptedPassword());
        setTraffic(1);
        commands.deploy(SimulatedImage.GOOD.tagged(++lastBuild), false);
        awaitStack();
        pass(60);
        for (int i = 0; i < ACTIONS; i++) {
            act();
            pass(random.nextInt(random.nextBoolean() ? 20 : 300));
        }
        repairIfDown();
    }

    private void act() {
        switch (random.nextInt(20)) {
            case 0, 1, 2 -> release(SimulatedImage.GOOD, false);
            case 3, 4, 5, 6 -> release(SimulatedImage.GOOD, true);
            case 7 -> release(SimulatedImage.CRASHES, true);
            case 8 -> commands.rollBackStack(0, random.nextBoolean());
            case 9 -> {
                if (random.nextBoolean()) {
                    commands.rollBackStack(1 + random.nextInt(lastBuild), random.nextBoolean());
                } else {
                    commands.rollBackWeb(0);
                }
            }
            case 10, 11 -> rotatePassword();
            case 12 -> mistypePassword();
            case 13 -> commands.scale(1 + random.nextInt(3));
            case 14 -> drain();
            case 15 -> crashDatabase();
            case 16, 17 -> setTraffic(List.of(0.0, 0.0, 0.5, 2.0).get(random.nextInt(4)));
            case 18 -> killLeader();
            default -> repairIfDown();
        }
    }

    private void release(SimulatedImage image, boolean broken) {
        String build = image.tagged(++lastBuild);
        if (broken) {
            site.addBrokenBuild(build);
        }
        boolean fromCi = image == SimulatedImage.GOOD && random.nextBoolean();
        if (!commands.deploy(build, fromCi)) {
            return;
        }
        if (random.nextInt(3) == 0) {
            pass(random.nextInt(40));
            List.<Runnable>of(this::killLeader, this::crashDatabase, this::rotatePassword, this::act)
                    .get(random.nextInt(4)).run();
            return;
        }
        StackView stack = awaitStack();
        if (stack.getState() == RolloutState.ROLLOUT_STATE_COMPLETED) {
            oracle.checkOutcome(stack);
        } else if (stack.getState() == RolloutState.ROLLOUT_STATE_ROLLBACK_COMPLETED && random.nextBoolean()) {
            // The step that a pipeline runs on failure.
            SimulatedSite.Release before = currentRelease();
            commands.rollBackStack(0, fromCi);
            awaitStack();
            TeamOracle.check(currentRelease().equals(before), "rule 3: a second rollback leaves the release", before);
        }
    }

    private String nextPassword() {
        return "password" + ++lastPassword;
    }

    private void rotatePassword() {
        site.acceptPassword(nextPassword());
        commands.updateSecret(site.acceptedPassword());
    }

    private void mistypePassword() {
        repairIfDown();
        SimulatedSite.Release before = currentRelease();
        boolean worked = !site.isDown() && site.works(before);
        commands.updateSecret("typo" + ++lastPassword);
        pass(SETTLE_SECONDS);
        if (worked && failureAction == FailureAction.ROLLBACK) {
            TeamOracle.check(currentRelease().equals(before), "rule 1: a failed rotation stays", currentRelease());
        }
        repairIfDown();
        // Otherwise the next deployment would get the typo.
        commands.updateSecret(site.acceptedPassword());
    }

    /** Drains one node at a time. */
    private void drain() {
        SimulatedAgent drained = simulation.agents().get(random.nextInt(simulation.agents().size()));
        for (Node node : simulation.log().state().nodes()) {
            if (node.getAvailability() == Node.Availability.DRAIN) {
                commands.setAvailability(node.getId(), Node.Availability.ACTIVE);
            }
        }
        commands.setAvailability(drained.nodeId(), Node.Availability.DRAIN);
    }

    private void crashDatabase() {
        String id = simulation.log().state().serviceByName(SimulatedSite.DB).orElseThrow().getId();
        for (int crashes = 1 + random.nextInt(3); crashes > 0; crashes--) {
            oracle.log("the database crashes");
            simulation.agents().forEach(agent -> agent.kill(id));
            pass(5 + random.nextInt(20));
        }
    }

    private void killLeader() {
        oracle.log("the leader dies");
        simulation.changeLeader();
    }

    private void setTraffic(double requestsPerSecond) {
        oracle.log(requestsPerSecond + " requests a second");
        site.setRequestsPerSecond(requestsPerSecond);
    }

    private void repairIfDown() {
        setTraffic(1);
        settle();
        Map<String, Integer> steps = new HashMap<>();
        while (site.isDown() && oracle.hasWorkingRelease(simulation.log().state())) {
            ClusterState state = simulation.log().state();
            String down = site.runningDatabase(state).isPresent() ? SimulatedSite.WEB : SimulatedSite.DB;
            List<Explanation> problems = new Explanations(state, simulation.log().clock(), ManagerObservations.HEALTHY)
                    .all().stream().filter(problem -> problem.getName().startsWith(down)).toList();
            TeamOracle.check(!problems.isEmpty() && problems.getFirst().getUrgency() == Urgency.URGENCY_BROKEN,
                    "rule 4: explain finds nothing broken", problems);
            Explanation first = problems.getFirst();
            oracle.log("explain: " + first.getSummary() + "; " + first.getStep() + ": " + first.getCommand());
            TeamOracle.check(steps.merge(down, 1, Integer::sum) <= MAX_REPAIR_STEPS,
                    "rule 4: three steps do not repair the service", first);
            SimulatedSite.Release before = currentRelease();
            TeamOracle.check(commands.type(first.getCommand()), "rule 4: the advice repairs nothing", first);
            pass(1);
            if (!currentRelease().build().equals(before.build())) {
                oracle.checkRecommended(currentRelease());
            }
            settle();
        }
    }

    private void settle() {
        pass(SETTLE_SECONDS);
        if (isStackInProgress()) {
            awaitStack();
            pass(SETTLE_SECONDS);
        }
    }

    private StackView awaitStack() {
        for (int seconds = 0; seconds < MAX_DEPLOYMENT_SECONDS && isStackInProgress(); seconds++) {
            pass(1);
        }
        StackView stack = new StackViews(simulation.log().state(), simulation.log().clock()).view(SimulatedSite.STACK);
        oracle.log("  " + stack.getState() + " " + stack.getMessage());
        return stack;
    }

    private boolean isStackInProgress() {
        return StackDecisions.isAnyInProgress(simulation.log().state());
    }

    private SimulatedSite.Release currentRelease() {
        return SimulatedSite.currentRelease(simulation.log().state()).orElseThrow();
    }

    private void pass(int seconds) {
        Timeline timeline = simulation.timeline();
        for (int left = seconds; left > 0; left -= CHECK_INTERVAL_SECONDS) {
            timeline.runUntil(timeline.now() + 1_000L * Math.min(left, CHECK_INTERVAL_SECONDS));
            oracle.checkFailingReleases();
        }
    }
}
