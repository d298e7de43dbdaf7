package dev.mure.agent.dockerapi;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.MethodHandle;

/** Linux system calls on file descriptors that neither the JDK nor Netty offers. */
@SuppressWarnings("restricted")
final class FileDescriptors {

    private static final int STDIN = 0;
    private static final long PIDFD_OPEN = 434;
    private static final long PIDFD_GETFD = 438;
    private static final int F_SETFL = 4;
    private static final int O_NONBLOCK = 0x800;
    private static final int SOL_SOCKET = 1;
    private static final int SO_PEERCRED = 17;

    private static final Linker LINKER = Linker.nativeLinker();
    private static final MethodHandle DUP = downcall("dup", FunctionDescriptor.of(JAVA_INT, JAVA_INT));
    private static final MethodHandle DUP2 = downcall("dup2", FunctionDescriptor.of(JAVA_INT, JAVA_INT, JAVA_INT));
    private static final MethodHandle CLOSE = downcall("close", FunctionDescriptor.of(JAVA_INT, JAVA_INT));
    private static final MethodHandle FCNTL = downcall("fcntl",
            FunctionDescriptor.of(JAVA_INT, JAVA_INT, JAVA_INT, JAVA_INT), Linker.Option.firstVariadicArg(2));
    private static final MethodHandle GETSOCKOPT = downcall("getsockopt",
            FunctionDescriptor.of(JAVA_INT, JAVA_INT, JAVA_INT, JAVA_INT, ADDRESS, ADDRESS));
    private static final MethodHandle SYSCALL = downcall("syscall",
            FunctionDescriptor.of(JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG),
            Linker.Option.firstVariadicArg(1));

    private FileDescriptors() {}

    private static MethodHandle downcall(String name, FunctionDescriptor type, Linker.Option... options) {
        return LINKER.downcallHandle(LINKER.defaultLookup().findOrThrow(name), type, options);
    }

    static int duplicate(int descriptor) throws IOException {
        return call("dup", () -> (int) DUP.invokeExact(descriptor));
    }

    static void setNonBlocking(int descriptor) throws IOException {
        int _ = call("fcntl", () -> (int) FCNTL.invokeExact(descriptor, F_SETFL, O_NONBLOCK));
    }

    /** Returns the PID of the peer of a connected Unix socket. */
    static long peerPid(int descriptor) throws IOException {
        try (Arena arena = Arena.ofConfined()) {
            // struct ucred: pid, uid, gid.
            MemorySegment credentials = arena.allocate(JAVA_INT, 3);
            MemorySegment size = arena.allocateFrom(JAVA_INT, (int) credentials.byteSize());
            int _ = call("getsockopt",
                    () -> (int) GETSOCKOPT.invokeExact(descriptor, SOL_SOCKET, SO_PEERCRED, credentials, size));
            return credentials.get(JAVA_INT, 0);
        }
    }

    /**
     * Starts a process with the descriptor as its standard input, because the JDK lets a child inherit only the three
     * standard descriptors.
     */
    static synchronized void startWithStdin(int descriptor, ProcessBuilder process) throws IOException {
        int original = duplicate(STDIN);
        try {
            replaceStdin(descriptor);
            Process _ = process.redirectInput(ProcessBuilder.Redirect.INHERIT).start();
        } finally {
            replaceStdin(original);
            close(original);
        }
    }

    /** Duplicates a descriptor of another process into this one. */
    static int copyFrom(long process, int descriptor) throws IOException {
        int pidfd = call("pidfd_open", () -> (int) (long) SYSCALL.invokeExact(PIDFD_OPEN, process, 0L, 0L));
        try {
            return call("pidfd_getfd",
                    () -> (int) (long) SYSCALL.invokeExact(PIDFD_GETFD, (long) pidfd, (long) descriptor, 0L));
        } finally {
            close(pidfd);
        }
    }

    private static void replaceStdin(int descriptor) throws IOException {
        int _ = call("dup2", () -> (int) DUP2.invokeExact(descriptor, STDIN));
    }

    private static void close(int descriptor) throws IOException {
        int _ = call("close", () -> (int) CLOSE.invokeExact(descriptor));
    }

    private interface NativeCall {
        int invoke() throws Throwable;
    }

    private static int call(String name, NativeCall call) throws IOException {
        int result;
        try {
            result = call.invoke();
        } catch (Throwable e) {
            throw new IllegalStateException("cannot call " + name, e);
        }
        if (result < 0) {
            throw new IOException(name + " failed");
        }
        return result;
    }
}
