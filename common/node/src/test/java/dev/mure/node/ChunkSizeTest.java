package dev.mure.node;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.Semaphore;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ChunkSizeTest {

    @ParameterizedTest
    @CsvSource(textBlock = """
            # permits, messages, their size, the next limit
            1,         15,       32768,      32768
            1,         16,       32768,      261120
            2,         99,       32768,      261120
            0,         99,       32768,      32768
            1,         9999,     1000,       32768
            """)
    void growsForBulkDataWithAPermitAndReturnsThat(int count, int messages, int bytes, int maxBytes) {
        Semaphore permits = new Semaphore(count);
        try (ChunkSize size = new ChunkSize(permits)) {
            for (int i = 0; i < messages; i++) {
                size.onMessage(bytes);
            }

            assertThat(size.maxBytes()).isEqualTo(maxBytes);
        }
        assertThat(permits.availablePermits()).isEqualTo(count);
    }
}
