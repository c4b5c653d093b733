package io.flotilla.logdb;

import io.flotilla.logdb.internal.ByteViewProxy;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.agrona.DirectBuffer;
import org.lmdbjava.Env;
import org.lmdbjava.EnvFlags;
import org.lmdbjava.Txn;

/**
 * Simulates an external tool that reads a store while its host runs, bypassing the store's own lock. It takes as many
 * reader slots as its second argument gives, or all that are left, holds them and prints {@code slots n}.
 */
final class SlotsChild {
    private SlotsChild() {}

    public static void main(String[] arguments) throws IOException {
        Env<DirectBuffer> env = Env.builder(ByteViewProxy.INSTANCE)
                .mapSize(1 << 30)
                .flags(EnvFlags.MDB_NOTLS)
                .open(Path.of(arguments[0]));
        List<Txn<DirectBuffer>> taken = new ArrayList<>();
        int wanted = arguments.length > 1 ? Integer.parseInt(arguments[1]) : Integer.MAX_VALUE;
        try {
            while (taken.size() < wanted) {
                taken.add(env.txnRead());
            }
        } catch (Env.ReadersFullException e) {
            // all that were left
        }
        System.out.println("slots " + taken.size());
        int end = System.in.read(); // holds them until it is killed, or its parent is gone
        System.exit(end);
    }
}
