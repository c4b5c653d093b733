package io.flotilla.integration.host;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.entities.Command;
import io.flotilla.entities.Context;
import io.flotilla.entities.Entities;
import io.flotilla.entities.Entity;
import io.flotilla.entities.EntityClient;
import io.flotilla.entities.Kind;
import io.flotilla.example.infrastructure.ChildJvm;
import io.flotilla.example.infrastructure.Ports;
import io.flotilla.rocksdb.RocksDbStores;
import io.flotilla.server.ServerSettings;
import io.flotilla.shards.ShardServer;
import io.flotilla.shards.ShardService;
import io.flotilla.shards.Shards;
import io.flotilla.transport.NettyTransportConfig;
import io.netty.pkitesting.CertificateBuilder;
import io.netty.pkitesting.X509Bundle;
import java.io.File;
import java.io.IOException;
import java.lang.ref.WeakReference;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** An application server deploys a server with entities twice, each time in a new class loader. */
@Tag("long")
class RedeployTest {
    private static final String SHARED_JARS = "rocksdbjni-* netty-* lmdbjava-* native-* jnr-* jffi-* asm-*";

    @TempDir
    Path directory;

    @Test
    void secondDeploymentOfRocksDbFailsAtOnceAndNamesTheJars() throws Exception {
        assertThat(run("none"))
                .containsSubsequence("count 1", "IllegalStateException: another class loader", SHARED_JARS)
                .doesNotContain("count 2");
        assertThat(Path.of("../../../raft-core/docs/start/install.md"))
                .content()
                .contains(SHARED_JARS);
    }

    @Test
    void withThoseJarsInTheContainerEachDeploymentServesAndIsCollected() throws Exception {
        assertThat(run(SHARED_JARS)).containsSubsequence("count 1", "count 2", "loaders that stay: 0");
    }

    private String run(String sharedJars) throws Exception {
        createCertificates();
        Path log = directory.resolve("log");
        Process process = ChildJvm.of(Container.class, "-XX:SoftRefLRUPolicyMSPerMB=0")
                .with(
                        sharedJars,
                        directory.resolve("data"),
                        Ports.nonEphemeral(1).getFirst())
                .logTo(log)
                .start();
        try {
            assertThat(process.waitFor(3, TimeUnit.MINUTES)).isTrue();
        } finally {
            ChildJvm.kill(process);
        }
        return Files.readString(log);
    }

    /** Netty keeps further exceptions once it has read a PEM file. */
    private void createCertificates() throws Exception {
        var builder = new CertificateBuilder().ecp256();
        X509Bundle ca =
                builder.copy().subject("CN=ca").setIsCertificateAuthority(true).buildSelfSigned();
        X509Bundle own =
                builder.subject("CN=a").addSanUriName("flotilla://flotilla/a").buildIssuedBy(ca);
        Files.writeString(directory.resolve("ca.pem"), ca.getCertificatePEM());
        Files.writeString(directory.resolve("a.pem"), own.getCertificatePEM());
        Files.writeString(directory.resolve("a.key"), own.getPrivateKeyPEM());
    }

    /** Arguments: the patterns of the container's jars, the data directory and the port. */
    static final class Container {
        private Container() {}

        public static void main(String[] args) throws Exception {
            Predicate<String> shared =
                    name -> name.matches(args[0].replace("*", ".*").replace(' ', '|'));
            var container = new URLClassLoader(classPath(shared), ClassLoader.getPlatformClassLoader());
            List<WeakReference<ClassLoader>> loaders = new ArrayList<>();
            for (int i = 0; i < 2; i++) {
                loaders.add(deploy(new URLClassLoader(classPath(shared.negate()), container), args[1], args[2]));
            }
            // Without the remedy, the first loader stays, so there is nothing to wait for.
            for (int i = 0; i < 100 && container.getURLs().length > 0 && !loaders.isEmpty(); i++) {
                System.gc();
                LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(200));
                loaders.removeIf(loader -> loader.refersTo(null));
            }
            System.out.println("loaders that stay: " + loaders.size());
        }

        /** Uses a new thread, because a container renews its threads after a deployment. */
        private static WeakReference<ClassLoader> deploy(URLClassLoader loader, String data, String port)
                throws Exception {
            try (loader) {
                @SuppressWarnings("unchecked")
                var application = (BiConsumer<String, String>) loader.loadClass(Application.class.getName())
                        .getConstructor()
                        .newInstance();
                Thread thread = new Thread(() -> application.accept(data, port));
                thread.setContextClassLoader(loader);
                thread.start();
                thread.join();
            }
            return new WeakReference<>(loader);
        }

        private static URL[] classPath(Predicate<String> fileNames) throws IOException {
            List<URL> urls = new ArrayList<>();
            for (String entry : System.getProperty("java.class.path").split(File.pathSeparator, -1)) {
                if (fileNames.test(new File(entry).getName())) {
                    urls.add(Path.of(entry).toUri().toURL());
                }
            }
            return urls.toArray(URL[]::new);
        }
    }

    public static final class Application implements BiConsumer<String, String> {
        @Override
        public void accept(String data, String port) {
            Path directory = Path.of(data);
            var settings = ServerSettings.builder(directory)
                    .id("a")
                    .transport(NettyTransportConfig.mutualTls(
                            directory.resolveSibling("ca.pem"),
                            directory.resolveSibling("a.pem"),
                            directory.resolveSibling("a.key")))
                    .listenAddress("127.0.0.1:" + port)
                    .build();
            try (var stores = new RocksDbStores(settings.stateDirectory(), 16 << 20)) {
                var service = ShardService.builder(stores, Entities.of(new Counter()));
                try (var server = ShardServer.builder(settings, service.build()).start()) {
                    server.ready(Duration.ofMinutes(1)).join();
                    var counters = EntityClient.of(Shards.of(server.host()), Counter.class);
                    System.out.println(
                            "count " + counters.call("a", new Counter.Add()).join());
                }
            }
        }
    }

    @Kind("counter")
    public static class Counter extends Entity<Counter.State> {
        public record State(long count) {}

        public record Add() implements Command<Long> {}

        Long on(Add add, Context<State> counter) {
            return counter.set(new State(counter.state().count() + 1)).count();
        }
    }
}
