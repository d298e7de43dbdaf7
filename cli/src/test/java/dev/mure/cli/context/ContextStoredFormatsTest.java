package dev.mure.cli.context;

import dev.mure.cli.process.CliEnvironment;
import dev.mure.testing.StoredSamples;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Reads the contexts of the baselines, which {@code integration-tests/store-samples} has stored. */
class ContextStoredFormatsTest {

    @TempDir
    Path directory;

    @ParameterizedTest
    @MethodSource("dev.mure.testing.StoredSamples#baselines")
    void theContextsOfABaselineHaveTheExpectedContent(String name) throws IOException {
        StoredSamples.unpack(name + ".zip", directory);
        ContextStore store = ContextStore.of(CliEnvironment.ofThisProcess(Map.of("MURE_CONFIG", directory.toString())));

        List<String> lines = new ArrayList<>(List.of("current: " + store.current()));
        for (ClusterContext context : store.names().stream().map(store::get).toList()) {
            lines.add(context.name());
            lines.add("  description: \"" + context.description() + "\"");
            lines.add("  hosts: " + context.hosts());
            ClientCredentials credentials = context.credentials();
            if (credentials != null) {
                lines.add("  CA: " + checksum(credentials.ca()));
                lines.add("  certificate: " + checksum(credentials.certificate()));
                lines.add("  key: " + checksum(credentials.key()));
            }
        }
        StoredSamples.assertText(name, lines);
    }

    private static String checksum(String pem) {
        return "%d characters, hash %08x".formatted(pem.length(), pem.hashCode());
    }
}
