package io.leasehold.spring.boot;

import java.security.KeyManagementException;
import java.security.SecureRandom;
import java.util.function.Supplier;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLContextSpi;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLServerSocketFactory;
import javax.net.ssl.SSLSessionContext;
import javax.net.ssl.SSLSocketFactory;
import javax.net.ssl.TrustManager;
import org.slf4j.LoggerFactory;
import org.springframework.boot.ssl.SslBundle;

/** Makes each new connection with the SSL bundle of that moment. A new bundle gets a new context, so that no session of the old one is resumed. */
final class ReloadingSslContext extends SSLContextSpi {

    private final Supplier<SslBundle> bundles;
    private SslBundle bundle; // guarded by this
    private SSLContext context; // guarded by this

    private ReloadingSslContext(Supplier<SslBundle> bundles) {
        this.bundles = bundles;
        this.bundle = bundles.get();
        this.context = bundle.createSslContext();
    }

    static SSLContext of(Supplier<SslBundle> bundles) {
        ReloadingSslContext reloading = new ReloadingSslContext(bundles);
        SSLContext first = reloading.current();
        return new SSLContext(reloading, first.getProvider(), first.getProtocol()) {};
    }

    private synchronized SSLContext current() {
        try {
            SslBundle now = bundles.get();
            if (!now.equals(bundle)) {
                context = now.createSslContext();
                bundle = now;
            }
        } catch (RuntimeException e) {
            LoggerFactory.getLogger(LeaseholdAutoConfiguration.class)
                    .warn("TLS goes on with the SSL bundle as it was before: {}", e.toString());
        }
        return context;
    }

    @Override
    protected void engineInit(KeyManager[] keys, TrustManager[] trust, SecureRandom random)
            throws KeyManagementException {
        throw new KeyManagementException("the SSL bundle has initialised this context");
    }

    @Override
    protected SSLSocketFactory engineGetSocketFactory() {
        return current().getSocketFactory();
    }

    @Override
    protected SSLServerSocketFactory engineGetServerSocketFactory() {
        return current().getServerSocketFactory();
    }

    @Override
    protected SSLEngine engineCreateSSLEngine() {
        return current().createSSLEngine();
    }

    @Override
    protected SSLEngine engineCreateSSLEngine(String host, int port) {
        return current().createSSLEngine(host, port);
    }

    @Override
    protected SSLSessionContext engineGetServerSessionContext() {
        return current().getServerSessionContext();
    }

    @Override
    protected SSLSessionContext engineGetClientSessionContext() {
        return current().getClientSessionContext();
    }

    @Override
    protected SSLParameters engineGetDefaultSSLParameters() {
        return current().getDefaultSSLParameters();
    }

    @Override
    protected SSLParameters engineGetSupportedSSLParameters() {
        return current().getSupportedSSLParameters();
    }
}
