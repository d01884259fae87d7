package io.leasehold.recordstore.spi;

import io.leasehold.LeaseUnavailableException;
import java.util.Iterator;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.Optional;
import java.util.Spliterator;
import java.util.Spliterators;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;

/** Iterates over what a server lists in pages. Each page is read when somebody needs it. Used by one thread. */
public final class Pages<T> implements Iterator<T> {

    private final Source<T> source;
    private Iterator<T> page = List.<T>of().iterator();
    private boolean isOver;

    /** Reads the next page. */
    @FunctionalInterface
    public interface Source<T> {

        /**
         * Asks the server.
         *
         * @return empty after the last page; a page may have no elements
         * @throws Exception if there is no answer
         */
        Optional<List<T>> next() throws Exception;
    }

    /** Begins before the first page. */
    public Pages(Source<T> source) {
        this.source = source;
    }

    /** The elements that are left. The stream reads a page when somebody needs it. */
    public Stream<T> stream() {
        return StreamSupport.stream(Spliterators.spliteratorUnknownSize(this, Spliterator.ORDERED), false);
    }

    /**
     * Reads pages until there is another element.
     *
     * @throws LeaseUnavailableException if the source throws a checked exception. If the thread is interrupted, it stays interrupted
     */
    @Override
    public boolean hasNext() {
        while (!page.hasNext() && !isOver) {
            Optional<List<T>> next = read();
            isOver = next.isEmpty();
            page = next.orElse(List.of()).iterator();
        }
        return page.hasNext();
    }

    private Optional<List<T>> read() {
        try {
            return source.next();
        } catch (RuntimeException e) {
            throw e;
        } catch (Exception e) {
            if (e instanceof InterruptedException) {
                Thread.currentThread().interrupt();
            }
            throw new LeaseUnavailableException("the next page could not be read: " + e, e);
        }
    }

    @Override
    public T next() {
        if (!hasNext()) {
            throw new NoSuchElementException();
        }
        return page.next();
    }
}
