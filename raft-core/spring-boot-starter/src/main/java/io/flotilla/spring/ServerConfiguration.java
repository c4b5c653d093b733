package io.flotilla.spring;

import io.flotilla.rocksdb.RocksDbStores;
import io.flotilla.server.ClusterServer;
import io.flotilla.server.ServerSettings;
import io.flotilla.shards.EventSink;
import io.flotilla.shards.KeyAccess;
import io.flotilla.shards.ShardServer;
import io.flotilla.shards.ShardService;
import io.flotilla.shards.Shards;
import io.micrometer.core.instrument.MeterRegistry;
import java.util.concurrent.CountDownLatch;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Conditional;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Lazy;
import org.springframework.core.env.Environment;
import org.springframework.core.io.ResourceLoader;

/**
 * The beans of a server. It starts with its bean, and not in a lifecycle phase, so that other beans can call it from
 * their creation to their destruction. Spring destroys beans only after all phases, and so after the last HTTP request.
 */
@Configuration(proxyBeanMethods = false)
@Conditional(ServiceBeans.Exist.class)
@Lazy(false)
final class ServerConfiguration {
    private final FlotillaProperties properties;
    private final ServerSettings settings;

    ServerConfiguration(Environment environment, ResourceLoader resources) {
        properties = FlotillaProperties.ofServer(environment, resources);
        settings = properties.serverSettings();
    }

    @Bean
    @ConditionalOnMissingBean
    RocksDbStores flotillaStores() {
        return properties.explaining(() -> new RocksDbStores(settings.stateDirectory(), properties.stateMemoryBytes()));
    }

    @Bean
    ShardService flotillaService(
            RocksDbStores stores,
            ListableBeanFactory beans,
            ObjectProvider<EventSink> sink,
            ObjectProvider<FlotillaCustomizer> customizers) {
        ShardService.Builder service = ShardService.builder(stores, ServiceBeans.of(beans))
                .groups(properties.groups())
                .applicationVersion(properties.applicationVersion());
        sink.ifAvailable(service::sink);
        customizers.orderedStream().forEach(each -> each.customizeService(service));
        ShardService built = properties.explaining(service::build);
        var unused = built.pauseEvents(); // until the EventLifecycle starts
        return built;
    }

    @Bean
    EventLifecycle flotillaEventLifecycle(ShardService service) {
        return new EventLifecycle(service);
    }

    @Bean
    ClusterServer flotillaServer(
            ShardService service,
            CallbackThreads callbacks,
            ObjectProvider<KeyAccess> keys,
            ObjectProvider<MeterRegistry> registry,
            ObjectProvider<FlotillaCustomizer> customizers) {
        ClusterServer.Builder server =
                ShardServer.builder(settings, service, keys.getIfAvailable(() -> (request, key) -> {}));
        server.host(host -> host.completionExecutor(callbacks.ofEngine()));
        registry.ifAvailable(server::meterRegistry);
        customizers.orderedStream().forEach(each -> each.customizeServer(server));
        return properties.explaining(server::start);
    }

    /** @param started makes Spring start the server before this bean's users, and close it after them */
    @Bean
    Shards flotillaShards(ShardService service, ClusterServer started, CallbackThreads callbacks) {
        return properties.withRetention(service.shards()).withCallbacksOn(callbacks.ofApplication());
    }

    @Bean
    Probes flotillaProbes(ClusterServer server) {
        return Probes.of(server);
    }

    /** All threads of a server are daemons, so an application without a web server would exit after its start. */
    @Bean
    AutoCloseable flotillaKeepAlive() {
        CountDownLatch closed = new CountDownLatch(1);
        Thread thread = new Thread(
                () -> {
                    try {
                        closed.await();
                    } catch (InterruptedException e) {
                        Thread.currentThread().interrupt();
                    }
                },
                "flotilla-keep-alive");
        thread.setDaemon(false);
        thread.start();
        return closed::countDown;
    }
}
