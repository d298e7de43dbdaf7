package dev.mure.agent.dns;

import dev.mure.v1.Route;
import dev.mure.v1.RouteTarget;
import java.util.List;
import java.util.stream.Stream;

/** Why a task has its slot's name and its host name, strongest first. A name leads to the tasks with the strongest. */
enum NameClaim {
    READY,
    /** The task is stopping or kept. Its peers must still reach it, for example to tell it of a new primary. */
    WITHDRAWN,
    STARTING;

    /** Returns the route's tasks that have this claim. */
    List<RouteTarget> tasksOf(Route route) {
        return switch (this) {
            case READY -> route.getTargetsList();
            case WITHDRAWN -> route.getWithdrawnList();
            case STARTING -> route.getStartingList();
        };
    }

    /** Returns the route's tasks that have any claim. */
    static Stream<RouteTarget> allTasksOf(Route route) {
        return Stream.of(values()).flatMap(claim -> claim.tasksOf(route).stream());
    }
}
