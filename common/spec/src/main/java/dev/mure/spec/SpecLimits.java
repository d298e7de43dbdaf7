package dev.mure.spec;

/** Size limits of requests and specs, which clients can check too. Each is listed in docs/developers/limits.md. */
public final class SpecLimits {

    /** Maximum size of a Control API request, in bytes. */
    public static final int REQUEST_BYTES = 1 << 20;
    /** Maximum size of a service's spec as it is stored, in bytes. It leaves room for the rest of a request. */
    public static final int SPEC_BYTES = REQUEST_BYTES - (4 << 10);
    /** Maximum number of labels per object. */
    public static final int LABELS = 250;
    /** Maximum length of a label key, in characters. */
    public static final int LABEL_KEY = 256;
    /** Maximum length of a label value, in characters. */
    public static final int LABEL_VALUE = 4_096;
    /** Maximum number of constraints per service. */
    public static final int CONSTRAINTS = 100;
    /** Maximum size of a secret, in bytes. */
    public static final int SECRET_BYTES = 500 << 10;
    /** Maximum size of a config, in bytes. */
    public static final int CONFIG_BYTES = 1_000 << 10;
    /**
     * Maximum total size of a stack's service specs, in bytes. A single log entry holds the desired specs and two
     * copies of the previous ones.
     */
    public static final int STACK_BYTES = 256 << 10;
    /** Maximum number of mounts per service. */
    public static final int MOUNTS = 100;
    /** Maximum number of networks per service. */
    public static final int NETWORKS = 50;
    /** Maximum number of domains per service. */
    public static final int DOMAINS = 100;
    public static final int DOMAIN_RANGES = 1_000;
    public static final int DOMAIN_HEADERS = 20;
    /** Maximum number of stages at which an update pauses. */
    public static final int STAGES = 100;
    /** Maximum number of elements of any list in a Control API request. */
    public static final int ELEMENTS = 1_000;
    /**
     * Maximum size of any string in a Control API request, in UTF-8 bytes. This is the kernel's limit for an argument
     * or environment variable, less its terminating zero.
     */
    public static final int TEXT_BYTES = (128 << 10) - 1;

    private SpecLimits() {}
}
