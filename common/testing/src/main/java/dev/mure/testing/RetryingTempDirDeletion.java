package dev.mure.testing;

import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.extension.AnnotatedElementContext;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.io.TempDirDeletionStrategy;

/**
 * Deletes a test's temporary directory again if a file appears meanwhile. Most components interrupt their threads on
 * closing without waiting for them, so a last write may follow. A directory that cannot be deleted still fails the test.
 */
public final class RetryingTempDirDeletion implements TempDirDeletionStrategy {

    private static final int MAX_ATTEMPTS = 10;

    @Override
    public DeletionResult delete(Path directory, AnnotatedElementContext element, ExtensionContext context)
            throws IOException {
        DeletionResult result = Standard.INSTANCE.delete(directory, element, context);
        for (int attempts = 1; attempts < MAX_ATTEMPTS && !result.isSuccessful(); attempts++) {
            result = Standard.INSTANCE.delete(directory, element, context);
        }
        return result;
    }
}
