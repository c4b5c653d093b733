package io.flotilla.model.internal;

import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.function.Function;

/**
 * A small cache that lets groups with equal members share one immutable value. That saves heap, and avoids CPU cache
 * misses when many groups are busy. A collision only prevents sharing, and never changes behaviour. Internal; thread
 * safe.
 */
public final class SharedValues<K, V> {
    private static final int SLOTS = 256;

    private record Slot<K, V>(K key, V value) {}

    private final AtomicReferenceArray<Slot<K, V>> slots = new AtomicReferenceArray<>(SLOTS);
    private final Function<K, V> factory;

    /** @param factory a pure function of an immutable key */
    public SharedValues(Function<K, V> factory) {
        this.factory = factory;
    }

    /** Returns the value for a key. */
    public V get(K key) {
        int index = Math.floorMod(key.hashCode(), SLOTS);
        Slot<K, V> slot = slots.get(index);
        if (slot == null || !slot.key.equals(key)) {
            slot = new Slot<>(key, factory.apply(key));
            slots.set(index, slot);
        }
        return slot.value;
    }
}
