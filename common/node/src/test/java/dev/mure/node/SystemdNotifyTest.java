package dev.mure.node;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.ByteOrder;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SystemdNotifyTest {

    private static final int SOCK_DGRAM = 2;

    @TempDir
    Path temp;

    @Test
    void sendsADatagram() throws Throwable {
        String path = temp.resolve("notify").toString();
        try (Arena arena = Arena.ofConfined()) {
            MemorySegment address = arena.allocate(3L + path.length());
            address.set(ValueLayout.JAVA_SHORT_UNALIGNED.withOrder(ByteOrder.nativeOrder()), 0, (short) 1);
            MemorySegment.copy(path.getBytes(UTF_8), 0, address, ValueLayout.JAVA_BYTE, 2, path.length());
            int listener = (int) SystemdNotify.nativeFunction("socket", ValueLayout.JAVA_INT, ValueLayout.JAVA_INT,
                    ValueLayout.JAVA_INT, ValueLayout.JAVA_INT).invokeExact(1, SOCK_DGRAM, 0);
            int bound = (int) SystemdNotify.nativeFunction("bind", ValueLayout.JAVA_INT, ValueLayout.JAVA_INT,
                    ValueLayout.ADDRESS, ValueLayout.JAVA_INT).invokeExact(listener, address, (int) address.byteSize());
            assertThat(bound).isZero();

            SystemdNotify.send(path, "READY=1");

            MemorySegment buffer = arena.allocate(64);
            long length = (long) SystemdNotify.nativeFunction("recv", ValueLayout.JAVA_LONG, ValueLayout.JAVA_INT,
                    ValueLayout.ADDRESS, ValueLayout.JAVA_LONG, ValueLayout.JAVA_INT)
                    .invokeExact(listener, buffer, 64L, 0);
            assertThat(buffer.asSlice(0, length).toArray(ValueLayout.JAVA_BYTE)).asString(UTF_8).isEqualTo("READY=1");
            int _ = (int) SystemdNotify.nativeFunction("close", ValueLayout.JAVA_INT, ValueLayout.JAVA_INT)
                    .invokeExact(listener);
        }
    }

    @Test
    void failsWithoutAListener() {
        assertThatThrownBy(() -> SystemdNotify.send(temp.resolve("nobody").toString(), "READY=1"))
                .isInstanceOf(IOException.class).hasMessageContaining("can't notify systemd");
    }
}
