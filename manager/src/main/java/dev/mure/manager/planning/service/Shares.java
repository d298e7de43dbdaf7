package dev.mure.manager.planning.service;

import dev.mure.v1.Share;

/** Converts a share (a count or a percentage) of a service's slots to a number of slots. */
public final class Shares {

    private Shares() {}

    /**
     * Returns the number of slots in a share.
     *
     * @param slots the size of the service
     * @return a count unchanged, or a percentage of {@code slots} rounded up
     */
    public static int of(Share share, int slots) {
        return switch (share.getKindCase()) {
            case COUNT -> share.getCount();
            case PERCENT -> Math.toIntExact(((long) share.getPercent() * slots + 99) / 100);
            case KIND_NOT_SET -> 0;
        };
    }
}
