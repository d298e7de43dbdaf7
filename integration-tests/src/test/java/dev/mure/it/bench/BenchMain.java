package dev.mure.it.bench;

import com.google.gson.GsonBuilder;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import dev.mure.it.CommandLineOptions;
import dev.mure.it.bench.everyday.EverydayBenchmark;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Entry point of {@code bench NAME [options]}. Progress goes to standard error; the last line on standard output is one
 * JSON object.
 */
public final class BenchMain {

    private static final int WRONG_USAGE = 125;

    private BenchMain() {}

    /** Runs one benchmark. */
    public static void main(String[] arguments) throws Exception {
        Map<String, Benchmark> benchmarks = new TreeMap<>(Map.ofEntries(
                Map.entry("rolling-update", new RollingUpdateBenchmark()),
                Map.entry("failover", new FailoverBenchmark()),
                Map.entry("lab", new LabBenchmark()),
                Map.entry("commit", new CommitBenchmark()),
                Map.entry("cold-start", new ColdStartBenchmark()),
                Map.entry("everyday", new EverydayBenchmark()),
                Map.entry("requests", new RequestsBenchmark()),
                Map.entry("docker-clients", new DockerClientsBenchmark()),
                Map.entry("fleet", new FleetBenchmark()),
                Map.entry("rest", new IdleBenchmark()),
                Map.entry("followers", new LogFollowersBenchmark()),
                Map.entry("log-search", new LogSearchBenchmark()),
                Map.entry("image-push", new ImagePushBenchmark()),
                Map.entry("handover", new HandoverBenchmark()),
                Map.entry("import", new ImportBenchmark()),
                Map.entry("https", new HttpsBenchmark()),
                Map.entry("ingress", new IngressBenchmark()),
                Map.entry("judging", new JudgingBenchmark()),
                Map.entry("transfers", new TransfersBenchmark()),
                Map.entry("volumes", new VolumesBenchmark()),
                Map.entry("virtual-ip", new VirtualIpBenchmark()),
                Map.entry("port-changes", new PortChangesBenchmark()),
                Map.entry("idle-elections", new IdleElectionsBenchmark())));
        String name = arguments.length == 0 ? "" : arguments[0];
        Benchmark benchmark = benchmarks.get(name);
        if (benchmark == null) {
            exitWithUsageError("usage: bench NAME [options], where NAME is one of " + benchmarks.keySet());
            return;
        }
        try {
            List<String> optionArguments = Arrays.asList(arguments).subList(1, arguments.length);
            JsonObject result = new JsonObject();
            result.addProperty("name", name);
            for (Map.Entry<String, JsonElement> entry : benchmark
                    .run(new CommandLineOptions(optionArguments, benchmark.options(), benchmark.flags())).entrySet()) {
                result.add(entry.getKey(), entry.getValue());
            }
            System.out.println(new GsonBuilder().disableHtmlEscaping().create().toJson(result));
        } catch (IllegalArgumentException e) {
            exitWithUsageError(String.valueOf(e.getMessage()));
        }
    }

    /** Prints a progress line to standard error. */
    public static void progress(String line) {
        System.err.println(line);
    }

    private static void exitWithUsageError(String line) {
        System.err.println("bench: " + line);
        System.exit(WRONG_USAGE);
    }
}
