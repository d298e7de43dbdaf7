package dev.mure.manager.replication.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class ReadRoundsTest {

    private final Semaphore begun = new Semaphore(0);
    private final LinkedBlockingQueue<Callable<Long>> results = new LinkedBlockingQueue<>();
    private final ReadRounds rounds = new ReadRounds("test-rounds", () -> {
        begun.release();
        return results.take().call();
    });

    @Test
    void readsThatArriveDuringARoundShareTheNextOne() throws Exception {
        Future<Long> first = rounds.join();
        begun.acquire();
        List<Future<Long>> later = Stream.generate(rounds::join).limit(1_000).toList();
        results.add(() -> 1L);
        results.add(() -> 2L);
        assertThat(first.get()).isEqualTo(1);
        for (Future<Long> read : later) {
            assertThat(read.get()).isEqualTo(2);
        }
        assertThat(begun.availablePermits()).as("further rounds").isEqualTo(1);
    }

    @Test
    void aFailureEndsOnlyItsOwnRound() throws Exception {
        results.add(() -> {
            throw new NotLeaderException("deposed");
        });
        results.add(() -> 2L);
        assertThatThrownBy(rounds.join()::get).hasCauseInstanceOf(NotLeaderException.class);
        assertThat(rounds.join().get()).isEqualTo(2);
    }
}
