package dev.mure.it.bench;

import com.google.gson.JsonObject;
import dev.mure.it.CommandLineOptions;
import java.util.List;

/** A benchmark that {@link BenchMain} can run. */
public interface Benchmark {

    /** Returns the names of the options that take a value. */
    List<String> options();

    /** Returns the names of the options that take no value. */
    default List<String> flags() {
        return List.of();
    }

    /** Runs the benchmark and returns the results, which are printed together with its name. */
    JsonObject run(CommandLineOptions options) throws Exception;
}
