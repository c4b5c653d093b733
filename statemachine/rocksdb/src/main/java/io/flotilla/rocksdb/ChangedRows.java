package io.flotilla.rocksdb;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * An immutable sorted map of the rows that were put or deleted, by stored key. It is an AA tree, of which a write
 * copies one path. So a point in time is one reference. Arrays are shared, and never modified.
 *
 * <p>To copy less, an <em>editor</em> changes the nodes that it has made itself. That spoils its earlier maps, so it
 * must write nothing after it has shared one.
 *
 * <p>During a write-back the map has two layers. Writes change the <em>active</em> layer, whose rows hide those of the
 * <em>frozen</em> one.
 */
final class ChangedRows {
    static final ChangedRows NONE = new ChangedRows(null, 0, 0, null);

    /** The heap that a node and the headers of its two arrays take. */
    private static final int ROW_OVERHEAD_BYTES = 88;

    /** A row, and the node that holds it. */
    static final class Row {
        final byte[] key;
        /** Null if the row was deleted. */
        byte @Nullable [] value;

        /** The first bytes of the key, so that most comparisons need not load its array. */
        private final long head;

        private final Object editor;
        private int level = 1;
        private @Nullable Row left;
        private @Nullable Row right;

        private Row(byte[] key, byte @Nullable [] value, long head, Object editor) {
            this.key = key;
            this.value = value;
            this.head = head;
            this.editor = editor;
        }

        /** The size of the key and the value. */
        long length() {
            return (long) key.length + (value == null ? 0 : value.length);
        }

        @SuppressWarnings("ReferenceEquality") // an editor has only its identity
        private Row ownedBy(Object other) {
            if (editor == other) {
                return this;
            }
            Row copy = new Row(key, value, head, other);
            copy.level = level;
            copy.left = left;
            copy.right = right;
            return copy;
        }

        /** Positive if {@code other} is above this row's key. */
        private int locate(byte[] other, long otherHead) {
            return otherHead != head ? Long.compareUnsigned(otherHead, head) : Arrays.compareUnsigned(other, key);
        }
    }

    private static final class Insertion {
        private final Row leaf;
        private long addedLength;
        private int addedRows = 1;

        Insertion(Row leaf) {
            this.leaf = leaf;
            this.addedLength = leaf.length();
        }

        Row into(@Nullable Row shared) {
            if (shared == null) {
                return leaf;
            }
            Row node = shared.ownedBy(leaf.editor);
            int side = node.locate(leaf.key, leaf.head);
            if (side == 0) {
                addedLength -= node.length();
                addedRows = 0;
                node.value = leaf.value;
                return node;
            }
            if (side > 0) {
                return split(node, into(node.right));
            }
            Row left = into(node.left);
            if (left.level < node.level) {
                node.left = left;
                return node;
            }
            node.left = left.right;
            return split(left, node);
        }

        /** Joins two of the editor's nodes, and lifts the middle one of three nodes on the same level. */
        private static Row split(Row node, Row right) {
            if (right.right == null || right.right.level != node.level) {
                node.right = right;
                return node;
            }
            node.right = right.left;
            right.left = node;
            right.level = node.level + 1;
            return right;
        }
    }

    private final @Nullable Row root;
    private final long length;
    private final int count;
    /** Has one layer. */
    private final @Nullable ChangedRows frozen;

    private ChangedRows(@Nullable Row root, long length, int count, @Nullable ChangedRows frozen) {
        this.root = root;
        this.length = length;
        this.count = count;
        this.frozen = frozen;
    }

    /** Returns the active layer of this map, on top of another frozen layer or none. */
    ChangedRows over(@Nullable ChangedRows otherFrozen) {
        return new ChangedRows(root, length, count, otherFrozen);
    }

    /** A key that is in both layers counts twice. */
    int count() {
        return count + (frozen == null ? 0 : frozen.count);
    }

    long heapBytes() {
        return length + (frozen == null ? 0 : frozen.length) + (long) ROW_OVERHEAD_BYTES * count();
    }

    /** @param value null for a deletion */
    ChangedRows with(byte[] key, byte @Nullable [] value, Object editor) {
        Insertion insertion = new Insertion(new Row(key, value, headOf(key), editor));
        Row newRoot = insertion.into(root);
        return new ChangedRows(newRoot, length + insertion.addedLength, count + insertion.addedRows, frozen);
    }

    @Nullable
    Row get(byte[] key) {
        long head = headOf(key);
        Row node = root;
        while (node != null) {
            int side = node.locate(key, head);
            if (side == 0) {
                break;
            }
            node = side < 0 ? node.left : node.right;
        }
        return node == null && frozen != null ? frozen.get(key) : node;
    }

    /** The lowest row in {@code [low, high)}. */
    @Nullable
    Row first(byte[] low, byte[] high) {
        Row found = nearest(low, true);
        return found != null && Keys.isBefore(found.key, high) ? found : null;
    }

    /** The highest row in {@code [low, high)}. */
    @Nullable
    Row last(byte[] low, byte[] high) {
        Row found = nearest(high, false);
        return found != null && !Keys.isBefore(found.key, low) ? found : null;
    }

    /** The lowest row from {@code bound} on, or else the highest one below it. */
    private @Nullable Row nearest(byte[] bound, boolean fromBound) {
        long head = headOf(bound);
        Row found = null;
        for (Row node = root; node != null; ) {
            boolean below = node.locate(bound, head) > 0;
            if (below != fromBound) {
                found = node;
            }
            node = below ? node.right : node.left;
        }
        Row older = frozen == null ? null : frozen.nearest(bound, fromBound);
        if (older == null || found == null) {
            return found == null ? older : found;
        }
        return (fromBound ? Keys.isBefore(older.key, found.key) : Keys.isBefore(found.key, older.key)) ? older : found;
    }

    /** The size of the keys and values that were put in {@code [low, high)}. */
    long lengthBetween(byte[] low, byte[] high) {
        long bytes = 0;
        for (Row row = first(low, high); row != null; row = first(Keys.after(row.key), high)) {
            bytes += row.value == null ? 0 : row.length();
        }
        return bytes;
    }

    /** The rows of the active layer, in ascending order. */
    List<Row> activeRows() {
        List<Row> rows = new ArrayList<>(count);
        collect(root, rows);
        return rows;
    }

    private static void collect(@Nullable Row node, List<Row> rows) {
        for (; node != null; node = node.right) {
            collect(node.left, rows);
            rows.add(node);
        }
    }

    /** Leaves out the first byte, which all stored keys share. Only the bound above all keys has another. */
    private static long headOf(byte[] key) {
        if (!Keys.isStored(key)) {
            return -1;
        }
        long head = 0;
        for (int i = 1; i <= Long.BYTES; i++) {
            head = head << Byte.SIZE | (i < key.length ? key[i] & 0xff : 0);
        }
        return head;
    }
}
