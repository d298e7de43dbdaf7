package dev.mure.it.bench.store;

import java.io.Closeable;
import java.io.IOException;

/** A three-member replicated store whose writes are benchmarked. */
public interface ReplicatedStore extends AutoCloseable {

    /** A client with a single connection. Not thread-safe. */
    interface Client extends Closeable {

        /**
         * Writes 256 bytes and waits for the acknowledgement.
         *
         * @throws IOException if the write is not acknowledged
         */
        void write(int number) throws IOException;
    }

    /** Returns the name of this store in the results. */
    String name();

    /** Opens a new client. */
    Client connect() throws IOException;

    @Override
    void close();
}
