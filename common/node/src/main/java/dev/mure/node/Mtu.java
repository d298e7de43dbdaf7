package dev.mure.node;

import java.util.OptionalInt;

/** How large the packets of a network may be, as people tell Docker's network drivers. */
public final class Mtu {

    /** The option's name. */
    public static final String OPTION = "com.docker.network.driver.mtu";

    /** What every machine has to take. */
    public static final int SMALLEST = 576;
    public static final int LARGEST = 65_535;

    private Mtu() {}

    /** Empty if the text is no size that packets can have. */
    public static OptionalInt parse(String text) {
        if (!text.matches("[0-9]{1,5}")) {
            return OptionalInt.empty();
        }
        int size = Integer.parseInt(text);
        return size >= SMALLEST && size <= LARGEST ? OptionalInt.of(size) : OptionalInt.empty();
    }
}
