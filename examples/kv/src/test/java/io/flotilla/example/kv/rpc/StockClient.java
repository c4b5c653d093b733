package io.flotilla.example.kv.rpc;

import io.flotilla.example.kv.thrift.KeyValue;
import java.net.Socket;
import org.apache.thrift.protocol.TBinaryProtocol;
import org.apache.thrift.transport.TSocket;
import org.apache.thrift.transport.TTransport;
import org.apache.thrift.transport.layered.TFramedTransport;

/** The generated client on libthrift's own transports, as any Java program uses it. */
final class StockClient implements AutoCloseable {
    private static final int PATIENCE_MS = 30_000;

    private final TTransport transport;
    final KeyValue.Client store;

    StockClient(int port) throws Exception {
        this(new TSocket("127.0.0.1", port, PATIENCE_MS));
        transport.open();
    }

    /** On a socket that is connected. */
    StockClient(Socket connected) throws Exception {
        this(new TSocket(connected));
    }

    private StockClient(TSocket socket) throws Exception {
        transport = new TFramedTransport(socket);
        store = new KeyValue.Client(new TBinaryProtocol(transport));
    }

    @Override
    public void close() {
        transport.close();
    }
}
