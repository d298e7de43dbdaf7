package dev.mure.it.bench;

import java.io.Closeable;
import java.io.IOException;

/** Three members that hold something together and are written to. */
interface ReplicatedStore extends AutoCloseable {

    /** One client with one connection; for one thread. */
    interface Client extends Closeable {

        /**
         * Writes 256 bytes and waits until they are acknowledged.
         *
         * @throws IOException
         *             if they are not
         */
        void write(int number) throws IOException;
    }

    /** How it is called in what is printed. */
    String name();

    /** A new client. */
    Client connect() throws IOException;

    @Override
    void close();
}
