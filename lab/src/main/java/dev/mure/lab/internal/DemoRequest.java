package dev.mure.lab.internal;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;

/** The parts of an HTTP/1 request that {@link DemoWebServer} needs. */
record DemoRequest(String method, String target, boolean keepAlive) {

    private static final int HEX = 16;

    /**
     * Reads a request and discards its body.
     *
     * @param out receives the interim response, if the client expects one
     */
    static DemoRequest read(InputStream in, OutputStream out) throws IOException {
        String[] requestLine = readLine(in).split(" ", -1);
        if (requestLine.length != 3) {
            throw new IOException("malformed request line");
        }
        Map<String, String> headers = readHeaders(in);
        if ("100-continue".equals(headers.get("expect"))) {
            out.write("HTTP/1.1 100 Continue\r\n\r\n".getBytes(US_ASCII));
        }
        try {
            skipBody(in, headers);
        } catch (NumberFormatException e) {
            throw new IOException("malformed body length", e);
        }
        return new DemoRequest(requestLine[0], requestLine[1],
                requestLine[2].equals("HTTP/1.1") && !headers.getOrDefault("connection", "").contains("close"));
    }

    /** Returns names and values in lower case. */
    private static Map<String, String> readHeaders(InputStream in) throws IOException {
        Map<String, String> headers = new HashMap<>();
        for (String line = readLine(in); !line.isEmpty(); line = readLine(in)) {
            String[] field = line.toLowerCase(Locale.ROOT).split(":", 2);
            headers.put(field[0], field[field.length - 1].strip());
        }
        return headers;
    }

    private static void skipBody(InputStream in, Map<String, String> headers) throws IOException {
        if (!headers.containsKey("transfer-encoding")) {
            in.skipNBytes(Long.parseLong(headers.getOrDefault("content-length", "0")));
            return;
        }
        for (long size = readChunkSize(in); size > 0; size = readChunkSize(in)) {
            in.skipNBytes(size + "\r\n".length());
        }
        // The trailers.
        readHeaders(in);
    }

    private static long readChunkSize(InputStream in) throws IOException {
        return Long.parseLong(readLine(in).split(";", 2)[0], HEX);
    }

    private static String readLine(InputStream in) throws IOException {
        StringBuilder line = new StringBuilder();
        for (int next = in.read(); next != '\n'; next = in.read()) {
            if (next < 0) {
                throw new EOFException();
            }
            line.append((char) next);
        }
        return line.toString().strip();
    }
}
