package io.flotilla.logdb.store;

import io.flotilla.spi.LogDbException;

/** Does something once, whenever the next view or the next change begins. */
public final class InterruptedStore implements OrderedStore {
    private final OrderedStore store = new InMemoryOrderedStore();
    private Runnable beforeView = () -> {};
    private Runnable beforeChange = () -> {};

    /** The action to run on the next reader's thread. */
    public void beforeNextView(Runnable action) {
        beforeView = action;
    }

    /** The action to run on the writer's thread. */
    public void beforeNextChange(Runnable action) {
        beforeChange = action;
    }

    @Override
    public String name() {
        return store.name();
    }

    @Override
    public Read beginRead() throws LogDbException {
        Runnable once = beforeView;
        beforeView = () -> {};
        once.run();
        return store.beginRead();
    }

    @Override
    public Write beginWrite(long bytes, boolean makesSpace) throws LogDbException {
        Runnable once = beforeChange;
        beforeChange = () -> {};
        once.run();
        return store.beginWrite(bytes, makesSpace);
    }

    @Override
    public boolean reserve(long bytes, boolean grows) throws LogDbException {
        return store.reserve(bytes, grows);
    }

    @Override
    public int diskBytes(int keyLength, int valueLength) {
        return store.diskBytes(keyLength, valueLength);
    }

    @Override
    public long fileBytes() {
        return store.fileBytes();
    }

    @Override
    public void close() {
        store.close();
    }
}
