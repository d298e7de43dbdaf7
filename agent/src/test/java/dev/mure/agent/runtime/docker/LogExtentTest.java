package dev.mure.agent.runtime.docker;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.Timestamp;
import dev.mure.agent.runtime.docker.engine.InspectedContainer;
import dev.mure.v1.LogLine;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class LogExtentTest {

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            # driver  | max-size | max-file | megabytes | first line, in seconds | rotated
            json-file | 16777216 | 2        | 10        | 600                    | false
            json-file | 16777216 | 2        | 16        | 0                      | true
            json-file | 1.5MB    | 3        | 3         | 0                      | true
            json-file | 100m     | 3        | 99        | 0                      | false
            json-file |          |          | 99        | 600                    | false
            json-file | -1       |          | 99        | 600                    | false
            json-file | 10m      |          | 9         | 1                      | false
            json-file | 10m      | 1        | 1         | 600                    | true
            json-file | 10m      | 1        | 0         | 600                    | false
            local     |          |          | 30        | 600                    | false
            local     |          |          | 80        | 0                      | true
            a-plugin  |          | many     | 80        | 0                      | false
            """)
    void followsTheLimitsOfTheContainer(String driver, @Nullable String size, @Nullable String files, int megabytes,
            int firstLineSeconds, boolean rotated) {
        Map<String, String> options = new HashMap<>();
        options.computeIfAbsent("max-size", _ -> size);
        options.computeIfAbsent("max-file", _ -> files);
        LogLine chunk = LogLine.newBuilder().setAt(Timestamp.newBuilder().setSeconds(firstLineSeconds))
                .setText(ByteString.copyFrom(new byte[1_000_000])).build();
        LogExtent extent = new LogExtent();
        for (int i = 0; i < megabytes; i++) {
            extent.add(chunk);
        }

        assertThat(extent.rotatedAt(new InspectedContainer.Logging(driver, options), Instant.EPOCH)
                .isPresent()).isEqualTo(rotated);
    }
}
