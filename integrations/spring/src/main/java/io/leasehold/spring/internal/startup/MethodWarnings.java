package io.leasehold.spring.internal.startup;

import io.leasehold.spring.Leased;
import io.leasehold.spring.internal.method.EntryPoints;
import io.leasehold.spring.internal.method.LeasedMethod;
import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Method;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.cache.annotation.Caching;
import org.springframework.core.ResolvableType;
import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.util.ClassUtils;

/** Warns of a {@link Leased} method that probably does not do what its author thinks. These warnings never stop a start. */
final class MethodWarnings {

    private static final Logger LOG = LoggerFactory.getLogger(Leased.class);

    /** The lease lasts until such a result has ended, but only if the method returns it directly. */
    private static final Set<String> AWAITED = Set.of(
            "java.util.concurrent.CompletionStage", "org.reactivestreams.Publisher", "kotlinx.coroutines.flow.Flow");

    private static final Set<String> LAZY = Set.of(
            "java.lang.Runnable",
            "java.util.Iterator",
            "java.util.Spliterator",
            "java.util.concurrent.Callable",
            "java.util.concurrent.Future",
            "java.util.function.Supplier",
            "java.util.stream.BaseStream",
            "kotlin.Lazy",
            "kotlin.sequences.Sequence",
            "kotlinx.coroutines.Job",
            "org.springframework.web.context.request.async.DeferredResult",
            "org.springframework.web.context.request.async.WebAsyncTask",
            "org.springframework.web.servlet.mvc.method.annotation.ResponseBodyEmitter",
            "org.springframework.web.servlet.mvc.method.annotation.StreamingResponseBody");

    private MethodWarnings() {}

    static void log(LeasedMethod leased) {
        Method method = leased.method();
        String name = ClassUtils.getQualifiedMethodName(method);
        if (leased.throwsWithoutWaitFor() && EntryPoints.isBrokerListener(method)) {
            LOG.warn(
                    "{} is a listener with ifTaken = THROW and no waitFor, so a message can use up its retries and be lost while the key is taken. Remove ifTaken to let it wait, or set waitFor",
                    name);
        }
        if (isCacheable(method) || isCacheable(method.getDeclaringClass())) {
            LOG.warn(
                    "{} is @Cacheable and @Leased, so even a hit in the cache needs the key. Let a @Cacheable method of another bean call the @Leased one",
                    name);
        }
        lazyResult(ResolvableType.forMethodReturnType(method))
                .ifPresent(type -> LOG.warn(
                        "{} returns a {}, which may do its work after the lease is released. Finish the work in the method, or return a CompletionStage, a Mono or a Flux directly",
                        name,
                        type.getSimpleName()));
    }

    private static boolean isCacheable(AnnotatedElement element) {
        MergedAnnotations annotations =
                MergedAnnotations.from(element, MergedAnnotations.SearchStrategy.TYPE_HIERARCHY);
        return annotations.isPresent(Cacheable.class)
                || annotations.isPresent("javax.cache.annotation.CacheResult")
                || annotations.stream(Caching.class)
                        .anyMatch(caching -> caching.synthesize().cacheable().length > 0);
    }

    /** Also looks into a wrapper, such as {@code ResponseEntity<Flux<Order>>}. */
    private static Optional<Class<?>> lazyResult(ResolvableType result) {
        if (isAny(result.toClass(), LAZY) && !isAny(result.toClass(), AWAITED)) {
            return Optional.of(result.toClass());
        }
        return Stream.of(result.getGenerics())
                .<Class<?>>map(ResolvableType::toClass)
                .filter(type -> isAny(type, LAZY) || isAny(type, AWAITED))
                .findFirst();
    }

    /** A subtype of {@code Supplier} is mostly a finished value, such as a page of Spring Data. */
    private static boolean isAny(Class<?> type, Set<String> names) {
        return names.contains(type.getName())
                || Stream.<Class<?>>concat(Stream.ofNullable(type.getSuperclass()), Stream.of(type.getInterfaces()))
                        .anyMatch(parent -> parent != Supplier.class && isAny(parent, names));
    }
}
