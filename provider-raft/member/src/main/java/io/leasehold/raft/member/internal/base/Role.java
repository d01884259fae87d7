package io.leasehold.raft.member.internal.base;

import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.grpc.inprocess.InProcessSocketAddress;
import io.leasehold.raft.Access;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.cert.X509Certificate;
import java.util.Arrays;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import javax.naming.InvalidNameException;
import javax.naming.ldap.LdapName;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/**
 * Authenticates callers, and decides what each may do. Each role may do everything that the one before it may.
 *
 * <p>With TLS, the common name of the caller's certificate gives the role: {@code client}, or {@code client.} and any name. Without TLS, the secret
 * that the caller presents gives it.
 */
public enum Role {
    /** Reads and watches records, and asks members how they are. */
    READER,
    /** Also writes records: it holds leases. */
    CLIENT,
    /** Also changes the group. */
    OPERATOR,
    /** Also belongs to the group. */
    MEMBER;

    private static final Context.Key<Role> OF_CALLER = Context.key("leasehold-role");

    /** The role of whoever sent the request that this thread serves. */
    public static Role ofCaller() {
        return OF_CALLER.get();
    }

    /** Refuses a caller that has less than this role. */
    public void requireOf(Role caller) {
        if (caller.compareTo(this) < 0) {
            throw new SecurityException("this needs the role " + name().toLowerCase(Locale.ROOT)
                    + "; the caller has the role " + caller.name().toLowerCase(Locale.ROOT));
        }
    }

    /** The minimum role that a caller of a method needs. What a command needs beyond it, the service decides. */
    private static Role neededFor(String method) {
        return switch (method) {
            case "Operate" -> OPERATOR;
            case "Vouch", "Consensus", "Appends" -> MEMBER;
            default -> READER;
        };
    }

    private static Optional<Role> of(String name) {
        return Arrays.stream(values())
                .filter(role -> role.name().toLowerCase(Locale.ROOT).equals(name))
                .findFirst();
    }

    /**
     * Finds out who calls.
     *
     * @param secrets a file with lines of the form {@code role=secret}; empty if callers show none
     */
    public static ServerInterceptor ofCallers(Optional<Path> secrets) {
        return new ServerInterceptor() {
            @Override
            public <Q, A> ServerCall.Listener<Q> interceptCall(
                    ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
                try {
                    Role role = of(call, headers, secrets);
                    neededFor(String.valueOf(call.getMethodDescriptor().getBareMethodName()))
                            .requireOf(role);
                    return Contexts.interceptCall(Context.current().withValue(OF_CALLER, role), call, headers, next);
                } catch (IllegalArgumentException e) {
                    call.close(Status.UNAUTHENTICATED.withDescription(e.getMessage()), new Metadata());
                } catch (SecurityException e) {
                    call.close(Status.PERMISSION_DENIED.withDescription(e.getMessage()), new Metadata());
                }
                return new ServerCall.Listener<>() {};
            }
        };
    }

    private static Role of(ServerCall<?, ?> call, Metadata headers, Optional<Path> secrets) {
        if (call.getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR) instanceof InProcessSocketAddress) {
            return MEMBER;
        }
        @Nullable SSLSession session = call.getAttributes().get(Grpc.TRANSPORT_ATTR_SSL_SESSION);
        if (session != null) {
            return ofCertificate(session);
        }
        return secrets.map(file -> ofSecret(file, headers.get(Access.AUTHORIZATION)))
                .orElse(MEMBER);
    }

    private static Role ofCertificate(SSLSession session) {
        try {
            String subject = ((X509Certificate) session.getPeerCertificates()[0])
                    .getSubjectX500Principal()
                    .getName();
            String name = new LdapName(subject)
                    .getRdns().stream()
                            .filter(part -> part.getType().equalsIgnoreCase("CN"))
                            .map(part -> part.getValue().toString())
                            .findFirst()
                            .orElse("");
            int dot = name.indexOf('.');
            return of(dot < 0 ? name : name.substring(0, dot))
                    .orElseThrow(
                            () -> new IllegalArgumentException(
                                    "the common name of the certificate is '" + name
                                            + "'; needed: reader, client, operator or member, perhaps with a dot and a name behind it"));
        } catch (SSLPeerUnverifiedException | InvalidNameException e) {
            throw new IllegalArgumentException("the caller has no certificate that names it", e);
        }
    }

    /** The file is read for each request, so new secrets need no restart. */
    private static Role ofSecret(Path file, @Nullable String authorization) {
        byte[] shown = String.valueOf(authorization).getBytes(StandardCharsets.UTF_8);
        Map<String, String> known = read(file);
        return known.entrySet().stream()
                .filter(role ->
                        isShown(role.getValue(), shown) || isShown(SettingsFile.unquoted(role.getValue()), shown))
                .map(Map.Entry::getKey)
                .findFirst()
                .flatMap(Role::of)
                .orElseThrow(() -> new IllegalArgumentException("the caller shows no secret that this member knows"
                        + (known.values().stream().anyMatch(secret -> isShown(SettingsFile.bare(secret), shown))
                                ? "; in the secrets file, a comment behind a secret is part of the secret"
                                : "")));
    }

    /** Takes as long whatever the first difference is. */
    private static boolean isShown(String secret, byte[] shown) {
        return MessageDigest.isEqual(shown, (Access.BEARER + secret).getBytes(StandardCharsets.UTF_8));
    }

    /** Reads the secrets of all roles. */
    public static Map<String, String> read(Path file) {
        SettingsFile secrets = SettingsFile.read(file, "the secrets cannot be read from " + file);
        Map<String, String> known = secrets.values();
        known.forEach((role, secret) -> {
            if (of(role).isEmpty() || secret.isEmpty()) {
                String line = of(role).isPresent() || secrets.isPlainName(role) ? "'" + role + "'" : "without a role";
                throw new IllegalArgumentException("file " + file + " has a line " + line
                        + "; each line needs the form role=secret, with the roles reader, client, operator and member");
            }
        });
        return known;
    }
}
