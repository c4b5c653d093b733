package io.flotilla.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.Dependency;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import io.flotilla.cli.Flotilla;
import io.flotilla.json.JsonCodecs;
import io.flotilla.logdb.LmdbLogDb;
import io.flotilla.request.CallerFuture;
import io.flotilla.request.EngineThreads;
import io.flotilla.request.LeaderCalls;
import io.flotilla.request.Leadership;
import io.flotilla.request.OutOfMemoryExit;
import io.flotilla.request.TaskThread;
import io.flotilla.server.ClusterServer;
import io.flotilla.shards.Shards;
import io.flotilla.spring.FlotillaCustomizer;
import io.flotilla.statemachine.managed.LookupHold;
import io.flotilla.statemachine.managed.Preparation;
import io.flotilla.statemachine.managed.Preparing;
import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The server, the tool, the shards and the modules on top of them use only types that an application may use too. */
class PublicApiUseTest {
    /** The engine's internal hooks for the calls of entities and of event handlers. Only the shards may use them. */
    private static final List<String> HOOK = List.of(
            Preparing.class.getName(),
            Preparation.class.getName(),
            Preparation.Position.class.getName(),
            LookupHold.class.getName(),
            TaskThread.class.getName(),
            EngineThreads.class.getName(),
            CallerFuture.class.getName(),
            LeaderCalls.class.getName(),
            LeaderCalls.Host.class.getName(),
            Leadership.class.getName(),
            OutOfMemoryExit.class.getName());

    @ParameterizedTest
    @ValueSource(
            classes = {ClusterServer.class, Flotilla.class, Shards.class, JsonCodecs.class, FlotillaCustomizer.class})
    void moduleUsesOnlyThePublicApi(Class<?> member) throws IOException {
        assertThat(internalTypesUsedBy(member)).isEmpty();
    }

    @Test
    void useOfAnInternalTypeIsDetected() throws IOException {
        assertThat(internalTypesUsedBy(LmdbLogDb.class)).isNotEmpty();
    }

    /** The types of other modules that the module of {@code member} uses, and that no surface promises. */
    private static Set<String> internalTypesUsedBy(Class<?> member) throws IOException {
        Set<String> promised = new HashSet<>();
        for (Surface surface : List.of(
                Surface.LIBRARY, Surface.MICROMETER, Surface.ROCKSDB, Surface.SERVER, Surface.SHARDS, Surface.JSON)) {
            surface.types().forEach(type -> promised.add(type.getName()));
        }
        if (member == Shards.class) {
            promised.addAll(HOOK);
        }
        JavaClasses module = new ClassFileImporter()
                .importUrl(member.getProtectionDomain().getCodeSource().getLocation());
        assertThat(module.contain(member)).isTrue();
        Set<String> internal = new TreeSet<>();
        for (JavaClass origin : module) {
            for (Dependency dependency : origin.getDirectDependenciesFromSelf()) {
                String target =
                        dependency.getTargetClass().getBaseComponentType().getName();
                if (target.startsWith("io.flotilla.") && !module.contain(target) && !promised.contains(target)) {
                    internal.add(target + " in " + origin.getSimpleName());
                }
            }
        }
        return internal;
    }
}
