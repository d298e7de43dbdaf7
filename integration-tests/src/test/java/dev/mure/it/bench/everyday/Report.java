package dev.mure.it.bench.everyday;

import com.google.gson.JsonObject;
import dev.mure.it.bench.BenchMain;
import java.io.IOException;
import java.util.List;

/**
 * Says what to measure, and collects the results.
 *
 * @param warmRounds how often an operation is repeated after its first run
 */
record Report(List<Size> sizes, int warmRounds, JsonObject json) {

    /** Runs a contest. The operation's name includes its size, as in {@code logs_100000_lines}. */
    void add(String operation, Contest contest) throws IOException {
        BenchMain.progress(operation);
        json.add(operation, contest.run(warmRounds));
    }
}
