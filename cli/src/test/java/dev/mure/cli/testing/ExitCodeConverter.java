package dev.mure.cli.testing;

import dev.mure.cli.process.ExitCode;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.params.converter.ArgumentConversionException;
import org.junit.jupiter.params.converter.ArgumentConverter;

/** Converts a name in a parameterized test's table to an {@link ExitCode}. */
public final class ExitCodeConverter implements ArgumentConverter {
    @Override
    public Object convert(@Nullable Object source, ParameterContext context) {
        try {
            return ExitCode.class.getField(String.valueOf(source)).get(null);
        } catch (ReflectiveOperationException e) {
            throw new ArgumentConversionException(source + " is no exit code", e);
        }
    }
}
