package dev.mure.node;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Runs a real JVM, because the class relies on how the serial collector sizes its generations. */
@Timeout(120)
class HeapGrowthTest {

    @Test
    void theYoungGenerationStartsSmallAndGrowsWithTheHeap() throws Exception {
        Process process = new ProcessBuilder(Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:+UseSerialGC", "-Xms20m", "-Xmx1g", "-XX:NewSize=4m", "-XX:MaxNewSize=32m",
                "-Dmure.busyHeapMegabytes=68", "-cp", System.getProperty("java.class.path"),
                BusyProgram.class.getName()).start();
        try {
            String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);

            assertThat(output.lines()).as("megabytes of eden").containsExactly("3", "25");
        } finally {
            process.destroyForcibly();
        }
    }

    /** Prints the size of eden, fills the heap, and prints the size again once it has changed. */
    static final class BusyProgram {

        private static final int MAX_POLLS = 6_000;
        private static final List<byte[]> LIVE = new ArrayList<>();

        private BusyProgram() {}

        public static void main(String[] arguments) throws InterruptedException {
            HeapGrowth.start();
            long initial = edenMegabytes();
            System.out.println(initial);
            for (int kilobytes = 0; kilobytes < 80_000; kilobytes++) {
                LIVE.add(new byte[1024]);
            }
            for (int polls = 0; polls < MAX_POLLS && edenMegabytes() == initial; polls++) {
                Thread.sleep(10);
            }
            System.out.println(edenMegabytes());
        }

        private static long edenMegabytes() {
            return ManagementFactory.getMemoryPoolMXBeans().stream().filter(pool -> pool.getName().equals("Eden Space"))
                    .findFirst().orElseThrow().getUsage().getCommitted() >> 20;
        }
    }
}
