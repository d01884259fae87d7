package io.leasehold.spring;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.lang.classfile.ClassFile;
import java.lang.constant.ClassDesc;
import java.lang.constant.ConstantDescs;
import java.lang.constant.MethodTypeDesc;
import java.net.MalformedURLException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;

/** An application learns at its start if its Hibernate leaves it without the comparison of old entities. */
@NullMarked
class UnknownHibernateTest {

    static class Job {
        @Leased("k")
        String key() {
            return CurrentLease.fence().key();
        }
    }

    public static class Application implements Runnable {
        @Override
        public void run() {
            try (Instance instance = Instance.of(UUID.randomUUID().toString(), Job.class)) {
                Job job = instance.bean(Job.class);
                assertThat(List.of(job.key(), job.key())).containsExactly("k", "k");
            }
        }
    }

    /** Loads all classes again, and replaces the one that tells the version of Hibernate. */
    private static final class OtherHibernate extends URLClassLoader {

        OtherHibernate(String version) throws MalformedURLException {
            super(new URL[0], ClassLoader.getPlatformClassLoader());
            for (String entry : System.getProperty("java.class.path").split(File.pathSeparator)) {
                addURL(Path.of(entry).toUri().toURL());
            }
            String name = "org.hibernate.Version";
            byte[] code = ClassFile.of()
                    .build(
                            ClassDesc.of(name),
                            type -> type.withMethodBody(
                                    "getVersionString",
                                    MethodTypeDesc.of(ConstantDescs.CD_String),
                                    ClassFile.ACC_PUBLIC | ClassFile.ACC_STATIC,
                                    body -> body.loadConstant(version).areturn()));
            defineClass(name, code, 0, code.length);
        }
    }

    @Test
    void anUnknownVersionIsLoggedOnce() throws Exception {
        assertThat(logWith("8.0.0.Final").lines().filter(line -> line.contains("Hibernate")))
                .singleElement()
                .asString()
                .contains("WARN", "Hibernate 8.0.0.Final", "does not compare old entities", "lock-an-entity.md");
    }

    @Test
    void aKnownVersionIsNot() throws Exception {
        assertThat(logWith("7.2.0.Final")).doesNotContain("Hibernate");
    }

    private static String logWith(String version) throws Exception {
        ClassLoader before = Thread.currentThread().getContextClassLoader();
        try (OtherHibernate loader = new OtherHibernate(version)) {
            Thread.currentThread().setContextClassLoader(loader);
            return Warnings.during((Runnable) loader.loadClass(Application.class.getName())
                    .getConstructor()
                    .newInstance());
        } finally {
            Thread.currentThread().setContextClassLoader(before);
        }
    }
}
