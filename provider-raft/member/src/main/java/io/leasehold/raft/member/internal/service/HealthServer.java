package io.leasehold.raft.member.internal.service;

import io.netty.bootstrap.ServerBootstrap;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.nio.NioEventLoopGroup;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.FullHttpRequest;
import io.netty.handler.codec.http.FullHttpResponse;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpObjectAggregator;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpServerCodec;
import io.netty.handler.codec.http.HttpServerKeepAliveHandler;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.QueryStringDecoder;
import io.netty.handler.timeout.ReadTimeoutHandler;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Serves a member's health over HTTP, for load balancers and process supervisors. {@code /primary} is 200 on the leader and 503 elsewhere.
 * {@code /replica} is 200 on a ready member that does not lead. {@code /live} and {@code /ready} are 200 or 503. {@code /status} is JSON, and
 * {@code /metrics} is for Prometheus.
 *
 * <p>No page needs a credential, so none shows keys or holders. The server belongs on the loopback or on a network of operators. An answer may
 * be out of date at once, so it gives no permission to write.
 */
@ChannelHandler.Sharable
public final class HealthServer extends SimpleChannelInboundHandler<FullHttpRequest> implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(HealthServer.class);
    private static final String TEXT = "text/plain; charset=utf-8";
    private static final String PROMETHEUS_TEXT = "text/plain; version=0.0.4; charset=utf-8";
    private static final int MAX_BODY_BYTES = 1024;
    private static final int MAX_SILENCE_SECONDS = 5;

    private final Status status;
    private final Supplier<String> metrics;
    private final EventLoopGroup thread;
    private final Channel channel;

    /**
     * What a member reports about itself. Answers at once, from what it knows.
     *
     * @param isLive whether the member runs, or will by itself. If not, only a restart helps
     * @param isReady whether it knows the leader of the present Raft term and has applied an entry of it
     * @param isLeading whether it leads and is ready
     * @param json everything that it reports, without keys, holders and secrets
     */
    public record Status(
            BooleanSupplier isLive, BooleanSupplier isReady, BooleanSupplier isLeading, Supplier<String> json) {}

    /**
     * Starts it.
     *
     * @param address where to bind; port 0 for any
     * @param metrics numbers in the text format of Prometheus
     * @throws IOException naming the address if it cannot be bound
     */
    @SuppressWarnings("deprecation") // what replaces NioEventLoopGroup is not in Netty 4.1, which Quarkus 3 brings
    public HealthServer(InetSocketAddress address, Status status, Supplier<String> metrics) throws IOException {
        this.status = status;
        this.metrics = metrics;
        thread = new NioEventLoopGroup(1, new DefaultThreadFactory("leasehold-raft-health", true));
        ChannelFuture bound = new ServerBootstrap()
                .group(thread)
                .channel(NioServerSocketChannel.class)
                .childHandler(new ChannelInitializer<>() {
                    // A request that is not finished holds no thread, and its connection is closed soon.
                    @Override
                    protected void initChannel(Channel connection) {
                        connection
                                .pipeline()
                                .addLast(
                                        new ReadTimeoutHandler(MAX_SILENCE_SECONDS),
                                        new HttpServerCodec(),
                                        new HttpServerKeepAliveHandler(),
                                        new HttpObjectAggregator(MAX_BODY_BYTES),
                                        HealthServer.this);
                    }
                })
                .bind(address)
                .awaitUninterruptibly();
        channel = bound.channel();
        if (!bound.isSuccess()) {
            close();
            throw new IOException(
                    "the health server cannot listen on " + address + ": "
                            + bound.cause().getMessage(),
                    bound.cause());
        }
        if (!address.getAddress().isLoopbackAddress()) {
            LOG.warn("the health server listens on {}, not on the loopback: everybody there sees it", address);
        }
    }

    /** Where it listens. */
    InetSocketAddress address() {
        return (InetSocketAddress) channel.localAddress();
    }

    private record Page(HttpResponseStatus code, String type, String body) {
        static Page text(HttpResponseStatus code, String body) {
            return new Page(code, TEXT, body + "\n");
        }

        static Page of(boolean good, String yes, String no) {
            return good ? text(HttpResponseStatus.OK, yes) : text(HttpResponseStatus.SERVICE_UNAVAILABLE, no);
        }
    }

    @Override
    protected void channelRead0(ChannelHandlerContext connection, FullHttpRequest request) {
        Page page = answer(request);
        FullHttpResponse response = new DefaultFullHttpResponse(
                HttpVersion.HTTP_1_1, page.code(), Unpooled.copiedBuffer(page.body(), StandardCharsets.UTF_8));
        response.headers()
                .set(HttpHeaderNames.CONTENT_TYPE, page.type())
                .set(HttpHeaderNames.CONTENT_LENGTH, response.content().readableBytes())
                .set(HttpHeaderNames.CACHE_CONTROL, "no-store")
                .set(HttpHeaderNames.ALLOW, "GET, HEAD");
        ChannelFuture unused = connection.writeAndFlush(response);
    }

    private Page answer(FullHttpRequest request) {
        if (!request.method().equals(HttpMethod.GET) && !request.method().equals(HttpMethod.HEAD)) {
            return Page.text(HttpResponseStatus.METHOD_NOT_ALLOWED, "only GET and HEAD");
        }
        try {
            return page(new QueryStringDecoder(request.uri()).path());
        } catch (RuntimeException e) {
            LOG.error("the member's status cannot be told", e);
            return Page.text(HttpResponseStatus.INTERNAL_SERVER_ERROR, "the member's status cannot be told");
        }
    }

    private Page page(String path) {
        boolean leads = status.isLeading().getAsBoolean();
        boolean ready = status.isReady().getAsBoolean();
        return switch (path) {
            case "/primary" -> Page.of(leads, "leads", "does not lead");
            case "/replica" -> Page.of(ready && !leads, "follows", leads ? "leads" : "not ready");
            case "/live" -> Page.of(status.isLive().getAsBoolean(), "live", "dead: restart it");
            case "/ready" -> Page.of(ready, "ready", "not ready");
            case "/status" ->
                new Page(
                        HttpResponseStatus.OK, "application/json", status.json().get());
            case "/metrics" -> new Page(HttpResponseStatus.OK, PROMETHEUS_TEXT, metrics.get());
            default ->
                Page.text(
                        HttpResponseStatus.NOT_FOUND, "known are /primary, /replica, /live, /ready, /status, /metrics");
        };
    }

    /** The connection broke, was silent for too long, or carries something else than HTTP. */
    @Override
    public void exceptionCaught(ChannelHandlerContext connection, Throwable reason) {
        LOG.debug("a connection for the member's health is closed", reason);
        ChannelFuture unused = connection.close();
    }

    /** Ends connections and its thread. May be called repeatedly. */
    @Override
    public void close() {
        channel.close().awaitUninterruptibly();
        thread.shutdownGracefully(0, 1, TimeUnit.SECONDS).awaitUninterruptibly();
    }
}
