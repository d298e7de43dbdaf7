package dev.mure.manager.planning;

/** Generates the ids of new objects: 25 characters, base 36, unique. */
@FunctionalInterface
public interface IdSource {

    String next();
}
