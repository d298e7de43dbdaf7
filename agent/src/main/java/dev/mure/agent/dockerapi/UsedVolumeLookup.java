package dev.mure.agent.dockerapi;

import java.io.IOException;
import java.util.List;

/** Queries the managers for the volumes of this node that services use. */
@FunctionalInterface
public interface UsedVolumeLookup {

    /** Returns those of the names that services use. */
    List<String> findUsed(List<String> names) throws IOException;
}
