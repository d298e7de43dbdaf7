package dev.mure.agent.runtime.process;

import dev.mure.v1.ContainerSpec;
import dev.mure.v1.Ulimit;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Applies ulimits and the OOM score adjustment to a plain process, as an engine does to a container.
 *
 * @param prlimit the path of the `prlimit` executable, if installed
 * @param choom the path of the `choom` executable, if installed
 */
record KernelLimits(Optional<String> prlimit, Optional<String> choom) {

    static final String ULIMITS = "container.ulimits";
    static final String OOM_SCORE = "container.oom_score_adj";

    static KernelLimits ofSystem() {
        return new KernelLimits(SystemPrograms.find("prlimit"), SystemPrograms.find("choom"));
    }

    /** Returns the spec fields that cannot be applied on this host. */
    String[] unsupportedFields() {
        List<String> fields = new ArrayList<>();
        if (prlimit.isEmpty()) {
            fields.add(ULIMITS);
        }
        if (choom.isEmpty()) {
            fields.add(OOM_SCORE);
        }
        return fields.toArray(String[]::new);
    }

    /** Returns the command prefix that runs a command with the spec's limits; empty if there are none. */
    List<String> commandPrefix(ContainerSpec spec) {
        List<String> prefix = new ArrayList<>();
        if (spec.getOomScoreAdj() != 0 && choom.isPresent()) {
            prefix.addAll(List.of(choom.get(), "-n", Long.toString(spec.getOomScoreAdj()), "--"));
        }
        if (spec.getUlimitsCount() > 0 && prlimit.isPresent()) {
            prefix.add(prlimit.get());
            spec.getUlimitsList().forEach(limit -> prefix.add(option(limit)));
            prefix.add("--");
        }
        return prefix;
    }

    private static String option(Ulimit limit) {
        return "--" + limit.getName() + '=' + format(limit.getSoft()) + ':' + format(limit.getHard());
    }

    private static String format(long value) {
        return value < 0 ? "unlimited" : Long.toString(value);
    }
}
