package dev.mure.node;

import java.util.OptionalInt;

/** Parses the MTU option of Docker's network drivers. */
public final class Mtu {

    /** The name of the driver option. */
    public static final String OPTION = "com.docker.network.driver.mtu";

    /** The packet size that every IPv4 host must accept. */
    public static final int MIN = 576;
    public static final int MAX = 65_535;

    private Mtu() {}

    /** Returns the MTU; empty if the string is not a valid one. */
    public static OptionalInt parse(String text) {
        if (!text.matches("[0-9]{1,5}")) {
            return OptionalInt.empty();
        }
        int size = Integer.parseInt(text);
        return size >= MIN && size <= MAX ? OptionalInt.of(size) : OptionalInt.empty();
    }
}
