package io.leasehold.manifest;

/**
 * A manifest as it was read or written.
 *
 * @param content never changed, and never handed to the application
 * @param version the store's
 */
@SuppressWarnings("ArrayRecordComponent") // it only carries the bytes, and is never compared
record State(Header header, byte[] content, String version) {}
