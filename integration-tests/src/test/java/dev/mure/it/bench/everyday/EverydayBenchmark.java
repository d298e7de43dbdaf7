package dev.mure.it.bench.everyday;

import com.google.gson.JsonObject;
import dev.mure.it.CommandLineOptions;
import dev.mure.it.bench.Benchmark;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/** Measures what people do all day, on real engines and beside peers. Requires root. */
public final class EverydayBenchmark implements Benchmark {

    private static final String ALL = "all";
    private static final Map<String, Part> PARTS = new TreeMap<>(Map.of(
            "commands", CommandOperations::measure,
            "lists", ListOperations::measure,
            "logs", LogOperations::measure,
            "streams", StreamOperations::measure,
            "volumes", VolumeOperations::measure));

    private interface Part {
        void measure(Report report) throws Exception;
    }

    @Override
    public List<String> options() {
        return List.of("--only", "--size", "--rounds");
    }

    @Override
    public JsonObject run(CommandLineOptions options) throws Exception {
        List<Size> sizes = switch (options.choice("--size", ALL, "usual", "large")) {
            case "usual" -> List.of(Size.USUAL);
            case "large" -> List.of(Size.LARGE);
            default -> List.of(Size.values());
        };
        Report report = new Report(sizes, options.number("--rounds", 3), new JsonObject());
        String only = options.choice("--only",
                Stream.concat(Stream.of(ALL), PARTS.keySet().stream()).toArray(String[]::new));
        for (Map.Entry<String, Part> part : PARTS.entrySet()) {
            if (only.equals(ALL) || only.equals(part.getKey())) {
                part.getValue().measure(report);
            }
        }
        return report.json();
    }
}
