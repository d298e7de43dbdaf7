package dev.mure.node;

import java.util.Locale;

/** Translates the names that kernels and JVMs give to processor architectures into those that images use. */
public final class Architecture {

    private Architecture() {}

    /** Returns, for example, {@code amd64} for {@code x86_64}. A name that images already use is returned unchanged. */
    public static String normalize(String name) {
        return switch (name.toLowerCase(Locale.ROOT)) {
            case "x86_64", "x86-64" -> "amd64";
            case "aarch64" -> "arm64";
            case "x86", "i386", "i686" -> "386";
            case "armhf", "armel", "armv6l", "armv7l", "aarch32" -> "arm";
            case "loongarch64" -> "loong64";
            case String other -> other;
        };
    }
}
