package io.leasehold.redis;

import io.leasehold.spi.DaemonThreads;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.util.NetUtil;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** Connects a channel to whichever address of its host name answers. Netty would try only the first one. */
final class AnyAddress extends ChannelOutboundHandlerAdapter {

    private static final Duration LONGEST_SEARCH = Duration.ofSeconds(3);

    @Override
    public void connect(
            ChannelHandlerContext context,
            SocketAddress remote,
            @Nullable SocketAddress local,
            ChannelPromise promise) {
        if (remote instanceof InetSocketAddress named
                && NetUtil.createByteArrayFromIpAddressString(named.getHostString()) == null) {
            DaemonThreads.start(
                    "leasehold-redis-connect",
                    () -> { // the search blocks, which an event loop must not
                        var unused = context.connect(Addresses.reachable(named, LONGEST_SEARCH), local, promise);
                    });
        } else {
            var unused = context.connect(remote, local, promise);
        }
    }
}
