package dev.mure.it.bench.everyday;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import dev.mure.it.bench.BenchMain;
import dev.mure.it.bench.Measurements;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Runs one operation through Mure and through its peers in turn, and checks that their results are equal. */
final class Contest {

    /** One way to do the operation. */
    interface Contender {
        Cost run() throws IOException;
    }

    private final Map<String, Contender> contenders = new LinkedHashMap<>();
    private final Set<String> firstRoundOnly = new HashSet<>();

    Contest add(String name, Contender contender) {
        contenders.put(name, contender);
        return this;
    }

    /** Adds a slow peer that has no warm-up, and therefore runs only once. */
    Contest addOnce(String name, Contender contender) {
        firstRoundOnly.add(name);
        return add(name, contender);
    }

    /** Returns each contender's first run as {@code cold}, and the median of the further ones as {@code warm}. */
    JsonObject run(int warmRounds) throws IOException {
        Map<String, List<Cost>> costs = new LinkedHashMap<>();
        for (int round = 0; round <= warmRounds; round++) {
            Map<String, String> results = new LinkedHashMap<>();
            for (Map.Entry<String, Contender> contender : contenders.entrySet()) {
                if (round > 0 && firstRoundOnly.contains(contender.getKey())) {
                    continue;
                }
                Cost cost = contender.getValue().run();
                BenchMain.progress("  " + contender.getKey() + ": " + toJson(cost));
                costs.computeIfAbsent(contender.getKey(), _ -> new ArrayList<>()).add(cost);
                results.put(contender.getKey(), cost.result());
            }
            assertThat(results.values().stream().distinct()).as("the results %s", results).hasSize(1);
        }
        JsonObject json = new JsonObject();
        costs.forEach((name, runs) -> json.add(name, summarize(runs)));
        return json;
    }

    private static JsonObject summarize(List<Cost> runs) {
        JsonObject json = new JsonObject();
        json.add("cold", toJson(runs.getFirst()));
        List<Cost> warm = runs.stream().skip(1).sorted(Comparator.comparingDouble(Cost::seconds)).toList();
        if (!warm.isEmpty()) {
            json.add("warm", toJson(warm.get(warm.size() / 2)));
        }
        return json;
    }

    private static JsonObject toJson(Cost cost) {
        JsonObject json = new JsonObject();
        json.addProperty("wall_s", Measurements.rounded(cost.seconds()));
        json.addProperty("cpu_s", Measurements.rounded(cost.totalCpuSeconds()));
        cost.cpuSeconds().forEach((name, seconds) -> json.addProperty(name + "_cpu_s", Measurements.rounded(seconds)));
        json.addProperty("peak_mb", cost.peakMegabytes());
        return json;
    }
}
