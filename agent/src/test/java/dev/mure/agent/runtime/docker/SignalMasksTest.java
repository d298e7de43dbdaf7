package dev.mure.agent.runtime.docker;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.agent.runtime.ContainerRef;
import dev.mure.agent.runtime.StopSignal.Disposition;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SignalMasksTest {

    @ParameterizedTest
    @CsvSource(textBlock = """
            SIGTERM,     1, 0000000000000000, 0000000000010002, DROPPED
            SIGTERM,    11, 0000000000000000, 0000000000010002, OTHER
            SIGTERM,     1, 0000000000004000, 0000000000000000, OTHER
            term,        1, 0000000000000000, 0000000000004000, CAUGHT
            3,           1, 0000000000000000, 0000000000000004, CAUGHT
            SIGWINCH,    1, 0000000000000000, 0000000008000000, CAUGHT
            SIGRTMIN+3,  1, 0000000000000000, 0000001000000000, CAUGHT
            RTMAX,       1, 0000000000000000, 8000000000000000, CAUGHT
            SIGUNKNOWN,  1, 0000000000000000, 0000000000000000, OTHER
            """)
    void readsTheDisposition(String signal, int innerPid, String blocked, String caught, Disposition expected) {
        String status = "NSpid:\t4711\t%d\nSigBlk:\t%s\nSigIgn:\t0000000000000000\nSigCgt:\t%s\n".formatted(innerPid,
                blocked, caught);
        assertThat(SignalMasks.disposition(status, signal)).isEqualTo(expected);
    }

    /** The pid of a remote engine's container may exist on this host too. */
    @Test
    void aProcessOutsideTheContainerRevealsNothing() {
        String status = ContainerProcesses.status(new ContainerRef("a", "remote-id"), ProcessHandle.current().pid());
        assertThat(SignalMasks.disposition(status, "SIGTERM")).isEqualTo(Disposition.OTHER);
    }
}
