package dev.mure.node;

import java.util.regex.Pattern;

/** The naming rules for devices that agents and the scheduler share. */
public final class DeviceNames {
    /**
     * NVIDIA's driver has a directory here for each GPU as soon as it is loaded, whereas a headless server creates
     * {@code /dev/nvidia0} only at the first use.
     */
    public static final String NVIDIA_GPUS = "/proc/driver/nvidia/gpus/";

    private static final Pattern CDI_NAME = Pattern.compile("[A-Za-z][\\w.-]*/[A-Za-z][\\w.-]*=[\\w.:-]+");
    /** Parts of {@code /dev} that every host has, or that change too often to be reported. */
    private static final Pattern UNLISTED = Pattern.compile(
            "/dev/(?:pts|shm|mqueue|hugepages|fd|char|block|cpu|disk/by-diskseq|std(?:in|out|err)|core"
                    + "|(?:tty|loop|tap)\\d+|vcs\\w*)(?:/.*)?");

    private DeviceNames() {}

    /** True for a name of the Container Device Interface, such as {@code nvidia.com/gpu=all}. */
    public static boolean isCdi(String name) {
        return CDI_NAME.matcher(name).matches();
    }

    /** True if a node that has this path lists it in its inventory. */
    public static boolean isListed(String path) {
        return path.startsWith("/dev/") && !UNLISTED.matcher(path).matches();
    }
}
