package dev.mure.it.bench;

import com.google.gson.JsonObject;
import dev.mure.it.CommandLineOptions;
import dev.mure.it.bench.store.EtcdStore;
import dev.mure.it.bench.store.MureStore;
import dev.mure.it.bench.store.ReplicatedStore;
import dev.mure.it.bench.store.WriteLoad;
import dev.mure.it.cluster.PreviousVersion;
import dev.mure.lab.Distribution;
import dev.mure.testing.ThirdPartyTools;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * Measures the latency of a 256-byte write for one client, and the throughput of acknowledged writes for many clients,
 * on three members that fsync their logs: cold, right after their start, and again after a warm-up. If {@code etcd} is
 * installed, measures it in the same run; with {@code --previous}, also the latest release.
 */
final class CommitBenchmark implements Benchmark {

    private static final Duration WARM_UP_RUN = Duration.ofSeconds(10);

    @Override
    public List<String> options() {
        return List.of("--seconds", "--warm-up", "--clients", "--through");
    }

    @Override
    public List<String> flags() {
        return List.of("--no-etcd", "--previous");
    }

    @Override
    public JsonObject run(CommandLineOptions options) throws IOException, InterruptedException {
        boolean throughLeader = options.choice("--through", "leader", "follower").equals("leader");
        JsonObject json = new JsonObject();
        json.addProperty("measured", "acknowledged writes of 256 bytes through the " + (throughLeader
                ? "leader"
                : "follower") + "'s HTTP API, 3 members, fsync: one client, then many");
        int clients = options.number("--clients", 64);
        Duration duration = Duration.ofSeconds(options.number("--seconds", 10));
        Duration warmUp = Duration.ofSeconds(options.number("--warm-up", 200));
        json.addProperty("warm_up_s", warmUp.toSeconds());
        measureMure(Distribution.ofThisBuild(), throughLeader, clients, duration, warmUp, json);
        if (options.has("--previous")) {
            BenchMain.progress("The same with the previous release");
            JsonObject previous = new JsonObject();
            measureMure(PreviousVersion.distribution(PreviousVersion.commit()), throughLeader, clients,
                    duration, warmUp, previous);
            json.add("previous", previous);
        }
        Optional<Path> etcd = options.has("--no-etcd") ? Optional.empty() : ThirdPartyTools.findOnPath("etcd");
        if (etcd.isPresent()) {
            try (ReplicatedStore store = EtcdStore.start(etcd.get(), throughLeader)) {
                // etcd is compiled ahead of time, so the first measurement is all the warm-up that it needs.
                measure(store, "cold", clients, duration, json);
                measure(store, "warm", clients, duration, json);
            }
        }
        return json;
    }

    private static void measureMure(Distribution distribution, boolean throughLeader, int clients, Duration duration,
            Duration warmUp, JsonObject json) throws IOException, InterruptedException {
        try (ReplicatedStore mure = MureStore.start(distribution, throughLeader)) {
            measure(mure, "cold", clients, duration, json);
            warmUp(mure, clients, warmUp);
            measure(mure, "warm", clients, duration, json);
        }
    }

    /**
     * Alternates between many clients and one. The writes of many clients are batched, so they rarely run the code that
     * handles a log entry, and would leave it uncompiled.
     */
    private static void warmUp(ReplicatedStore store, int clients, Duration duration)
            throws IOException, InterruptedException {
        long pairs = Math.ceilDiv(duration.toSeconds(), 2 * WARM_UP_RUN.toSeconds());
        for (long pair = 0; pair < pairs; pair++) {
            for (int clientCount : List.of(clients, 1)) {
                WriteLoad load = WriteLoad.run(store, clientCount, duration.dividedBy(2 * pairs));
                BenchMain.progress(store.name() + ", warm-up, " + load);
            }
        }
    }

    private static void measure(ReplicatedStore store, String phase, int clients, Duration duration, JsonObject json)
            throws IOException, InterruptedException {
        for (int clientCount : List.of(1, clients)) {
            WriteLoad load = WriteLoad.run(store, clientCount, duration);
            load.describe(json, store.name() + "_" + phase + (clientCount == 1 ? "_one_" : "_many_"));
            BenchMain.progress(store.name() + ", " + phase + ", " + load);
        }
    }
}
