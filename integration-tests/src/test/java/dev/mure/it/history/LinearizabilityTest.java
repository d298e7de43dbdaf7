package dev.mure.it.history;

import static dev.mure.it.history.RegisterOperation.ABSENT;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

class LinearizabilityTest {

    @Test
    void acceptsASequentialHistory() {
        assertLinearizable(read(0, 0, 1), swap(0, 1, 2, 3), read(1, 4, 5), swap(1, 2, 6, 7), read(2, 8, 9));
    }

    @Test
    void readConcurrentWithAWriteMaySeeEitherValue() {
        assertLinearizable(swap(0, 1, 0, 10), read(0, 1, 2), read(1, 3, 4));
        assertLinearizable(swap(0, 1, 0, 10), read(1, 1, 2));
    }

    @Test
    void detectsNonMonotonicReads() {
        assertNotLinearizable(swap(0, 1, 0, 10), read(1, 1, 2), read(0, 3, 4));
    }

    @Test
    void detectsAStaleRead() {
        assertNotLinearizable(swap(0, 1, 0, 1), read(0, 2, 3));
    }

    @Test
    void detectsALostWrite() {
        assertNotLinearizable(swap(0, 1, 0, 1), swap(0, 2, 2, 3), read(2, 4, 5));
    }

    @Test
    void onlyOneOfTwoSwapsWithTheSameExpectedValueSucceeds() {
        assertLinearizable(swap(0, 1, 0, 10), rejected(0, 0, 10), read(1, 11, 12));
        assertNotLinearizable(swap(0, 1, 0, 10), swap(0, 2, 0, 10));
    }

    @Test
    void detectsASpuriousRejection() {
        assertNotLinearizable(read(0, 0, 1), rejected(0, 2, 3), read(0, 4, 5));
    }

    @Test
    void unacknowledgedWriteMayTakeEffectLateOrNever() {
        assertLinearizable(unacknowledged(0, 1, 0), read(0, 1, 2), read(0, 3, 4));
        assertLinearizable(unacknowledged(0, 1, 0), read(0, 1, 2), read(1, 3, 4));
        assertNotLinearizable(unacknowledged(0, 1, 0), read(1, 1, 2), read(0, 3, 4));
        assertNotLinearizable(read(1, 0, 1), unacknowledged(0, 1, 2));
    }

    @Test
    void detectsAnAcknowledgedWriteOfAnOutdatedValue() {
        assertLinearizable(swap(0, 0, 0, 1), swap(0, 1, 2, 3));
        assertNotLinearizable(swap(0, 1, 0, 1), swap(0, 0, 2, 3));
    }

    @Test
    void rejectionsMustAgreeWithRemovalAndCreation() {
        RegisterOperation removal = call(new RegisterOperation.Remove(), 0, 1);
        assertLinearizable(removal, read(ABSENT, 2, 3), call(new RegisterOperation.Create(1), 4, 5),
                call(new RegisterOperation.Exists(), 6, 7));
        assertNotLinearizable(call(new RegisterOperation.Create(1), 0, 1));
        assertNotLinearizable(removal, call(new RegisterOperation.Remove(), 2, 3));
        assertNotLinearizable(removal, call(new RegisterOperation.Exists(), 2, 3));
        assertNotLinearizable(removal, rejected(0, 2, 3));
    }

    @Test
    void detectsARejectedRemovalThatTakesEffectLater() {
        assertNotLinearizable(call(new RegisterOperation.Remove(), 0, 1), read(ABSENT, 2, 3),
                call(new RegisterOperation.Create(1), 4, 5), read(ABSENT, 6, 7));
    }

    /** Generates histories of a correct register, with as many clients as any test uses. */
    @Test
    void acceptsHistoriesOfACorrectRegister() {
        for (int seed = 0; seed < 200; seed++) {
            assertThat(Linearizability.violation(validHistory(new Random(seed), 400), 0)).as("seed %s", seed).isEmpty();
        }
    }

    @Test
    void detectsOneForgedReadInALongHistory() {
        for (int seed = 0; seed < 100; seed++) {
            Random random = new Random(seed);
            List<RegisterOperation> history = validHistory(random, 400);
            int forged = 200 + random.nextInt(100);
            while (!(history.get(forged).call() instanceof RegisterOperation.Read)) {
                forged++;
            }
            RegisterOperation read = history.get(forged);
            history.set(forged,
                    new RegisterOperation(read.client(), new RegisterOperation.Read(1_000_000), read.invoked(),
                            read.returned()));
            assertThat(Linearizability.violation(history, 0)).as("seed %s", seed).isPresent();
        }
    }

    private static List<RegisterOperation> validHistory(Random random, int count) {
        List<RegisterOperation> history = new ArrayList<>();
        long[] idleFrom = new long[6];
        long value = 0;
        for (int i = 1; i <= count; i++) {
            long time = i * 100L;
            int client = pickIdleClient(idleFrom, time, random);
            if (client < 0) {
                continue;
            }
            long invoked = Math.max(idleFrom[client], time - random.nextInt(300));
            long returned = time + random.nextInt(300);
            idleFrom[client] = returned + 1;
            int kind = random.nextInt(5);
            RegisterOperation.Call call = switch (kind) {
                case 0, 1 -> new RegisterOperation.Swap(value, i);
                case 2 -> new RegisterOperation.Rejected(-i);
                default -> new RegisterOperation.Read(value);
            };
            if (kind == 1) {
                returned = RegisterOperation.NEVER;
            }
            boolean takesEffect = kind == 0 || (kind == 1 && random.nextBoolean());
            value = takesEffect ? i : value;
            history.add(new RegisterOperation(client, call, invoked, returned));
        }
        return history;
    }

    private static int pickIdleClient(long[] idleFrom, long time, Random random) {
        List<Integer> idle = new ArrayList<>();
        for (int client = 0; client < idleFrom.length; client++) {
            if (idleFrom[client] <= time) {
                idle.add(client);
            }
        }
        Collections.shuffle(idle, random);
        return idle.isEmpty() ? -1 : idle.getFirst();
    }

    private static RegisterOperation call(RegisterOperation.Call call, long invoked, long returned) {
        return new RegisterOperation(0, call, invoked, returned);
    }

    private static RegisterOperation read(long observed, long invoked, long returned) {
        return new RegisterOperation(0, new RegisterOperation.Read(observed), invoked, returned);
    }

    private static RegisterOperation swap(long expected, long next, long invoked, long returned) {
        return new RegisterOperation(0, new RegisterOperation.Swap(expected, next), invoked, returned);
    }

    private static RegisterOperation rejected(long expected, long invoked, long returned) {
        return new RegisterOperation(0, new RegisterOperation.Rejected(expected), invoked, returned);
    }

    private static RegisterOperation unacknowledged(long expected, long next, long invoked) {
        return new RegisterOperation(0, new RegisterOperation.Swap(expected, next), invoked, RegisterOperation.NEVER);
    }

    private static void assertLinearizable(RegisterOperation... operations) {
        assertThat(Linearizability.violation(Arrays.asList(operations), 0)).isEmpty();
    }

    private static void assertNotLinearizable(RegisterOperation... operations) {
        assertThat(Linearizability.violation(Arrays.asList(operations), 0)).isPresent();
    }
}
