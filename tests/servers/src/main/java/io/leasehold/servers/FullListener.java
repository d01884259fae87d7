package io.leasehold.servers;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.util.ArrayList;
import java.util.List;

/** A port of this host whose backlog is full, so that Linux drops each further attempt to connect. */
public final class FullListener implements AutoCloseable {

    private final ServerSocket listener;
    private final List<Socket> waiting = new ArrayList<>();

    public FullListener(String address, int port) throws IOException {
        listener = new ServerSocket(port, 1, InetAddress.getByName(address));
        while (true) {
            Socket socket = new Socket();
            try {
                socket.connect(listener.getLocalSocketAddress(), 200);
                waiting.add(socket);
            } catch (SocketTimeoutException full) {
                return;
            }
        }
    }

    public int port() {
        return listener.getLocalPort();
    }

    /** Empties the backlog, and waits for the next connection. */
    public Socket acceptNext() throws IOException {
        for (int i = 0; i < waiting.size(); i++) {
            listener.accept().close();
        }
        listener.setSoTimeout(20_000);
        return listener.accept();
    }

    @Override
    public void close() throws IOException {
        listener.close();
        for (Socket socket : waiting) {
            socket.close();
        }
    }
}
