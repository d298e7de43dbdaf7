package dev.mure.spec;

/** Size limits of requests and specs, which clients can check too. Each is listed in docs/developers/limits.md. */
public final class SpecLimits {

    /** Bytes of a request to the Control API. */
    public static final int REQUEST_BYTES = 1 << 20;
    /** Labels of one object. */
    public static final int LABELS = 250;
    /** Characters of a label's key. */
    public static final int LABEL_KEY = 256;
    /** Characters of a label's value. */
    public static final int LABEL_VALUE = 4_096;
    /** Constraints of a service. */
    public static final int CONSTRAINTS = 100;
    /** Bytes of a secret. */
    public static final int SECRET_BYTES = 500 << 10;
    /** Bytes of a config. */
    public static final int CONFIG_BYTES = 1_000 << 10;
    /** Bytes of the specs of all services of a stack: one entry of the log holds what they are to be, and twice what they were. */
    public static final int STACK_BYTES = 256 << 10;
    /** Mounts of a service. */
    public static final int MOUNTS = 100;
    /** Networks of a service. */
    public static final int NETWORKS = 50;
    /** Stages at which an update pauses. */
    public static final int STAGES = 100;
    /** Elements of any list in a request to the Control API. */
    public static final int ELEMENTS = 1_000;
    /** UTF-8 bytes of any text in a request to the Control API: the kernel's limit for an argument or variable. */
    public static final int TEXT_BYTES = 128 << 10;

    private SpecLimits() {}
}
