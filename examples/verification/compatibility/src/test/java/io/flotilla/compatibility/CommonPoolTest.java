package io.flotilla.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.AccessTarget.CodeUnitAccessTarget;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.domain.JavaCodeUnitAccess;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import io.flotilla.NodeHost;
import io.flotilla.cli.Flotilla;
import io.flotilla.json.JsonCodecs;
import io.flotilla.logdb.LmdbLogDb;
import io.flotilla.micrometer.FlotillaMetrics;
import io.flotilla.rocksdb.RocksDbStateMachine;
import io.flotilla.server.ClusterServer;
import io.flotilla.shards.Shards;
import io.flotilla.shards.testkit.LocalCluster;
import io.flotilla.spring.FlotillaCustomizer;
import io.flotilla.statemachine.StateMachine;
import io.flotilla.statemachine.managed.Timeouts;
import io.flotilla.transport.NettyTransport;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.ForkJoinTask;
import java.util.concurrent.SubmissionPublisher;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** No module of the library runs a task in the common pool, because the application may occupy all its threads. */
@Tag("slow")
class CommonPoolTest {
    private static final Set<String> ALWAYS_IN_THE_POOL =
            Set.of("commonPool", "defaultExecutor", "onExit", "sendAsync");

    @ParameterizedTest
    @ValueSource(
            classes = {
                StateMachine.class,
                NodeHost.class,
                LmdbLogDb.class,
                NettyTransport.class,
                RocksDbStateMachine.class,
                FlotillaMetrics.class,
                JsonCodecs.class,
                ClusterServer.class,
                Flotilla.class,
                Shards.class,
                LocalCluster.class,
                FlotillaCustomizer.class
            })
    void moduleDoesNotUseTheCommonPool(Class<?> member) {
        JavaClasses module = new ClassFileImporter()
                .importUrl(member.getProtectionDomain().getCodeSource().getLocation());

        assertThat(module.contain(member)).isTrue();
        assertThat(uses(module).map(JavaCodeUnitAccess::getDescription)).isEmpty();
        assertThat(module.stream().flatMap(each -> each.getCodeUnitAccessesFromSelf().stream()))
                .filteredOn(access -> access.getTargetOwner().isAssignableTo(CompletableFuture.class)
                        && Set.of("orTimeout", "completeOnTimeout").contains(access.getName()))
                .as("the pool's timer thread would keep the caller's class loader; use Timeouts.completeAfter")
                .allMatch(access -> access.getOriginOwner().isEquivalentTo(Timeouts.class));
    }

    @Test
    void eachUseIsDetected() {
        assertThat(uses(new ClassFileImporter().importClasses(Offender.class)).map(JavaCodeUnitAccess::getName))
                .containsExactlyInAnyOrder(
                        "thenRunAsync",
                        "runAsync",
                        "delayedExecutor",
                        "commonPool",
                        "parallelStream",
                        "fork",
                        "<init>");
    }

    private static Stream<JavaCodeUnitAccess<?>> uses(JavaClasses classes) {
        return classes.stream()
                .flatMap(each -> each.getCodeUnitAccessesFromSelf().stream())
                .filter(access -> usesCommonPool(access.getTarget()));
    }

    private static boolean usesCommonPool(CodeUnitAccessTarget target) {
        JavaClass owner = target.getOwner();
        String name = target.getName();
        boolean takesExecutor =
                target.getRawParameterTypes().stream().anyMatch(type -> type.isAssignableTo(Executor.class));
        if (owner.isAssignableTo(CompletionStage.class) && (name.endsWith("Async") || name.equals("delayedExecutor"))) {
            return !takesExecutor;
        }
        if (owner.isAssignableTo(SubmissionPublisher.class) && name.equals("<init>")) {
            return !takesExecutor;
        }
        return owner.isAssignableTo(ForkJoinTask.class)
                || (owner.getName().startsWith("java.")
                        && (name.startsWith("parallel") || ALWAYS_IN_THE_POOL.contains(name)));
    }

    private static final class Offender {
        @SuppressWarnings("unused") // only its bytecode is read
        static List<Object> use(CompletionStage<?> stage, ForkJoinTask<?> task, Runnable work, Executor own) {
            return List.of(
                    stage.thenRunAsync(work),
                    stage.thenRunAsync(work, own),
                    CompletableFuture.runAsync(work),
                    CompletableFuture.delayedExecutor(1, TimeUnit.SECONDS),
                    CompletableFuture.delayedExecutor(1, TimeUnit.SECONDS, own),
                    ForkJoinPool.commonPool(),
                    List.of(work).parallelStream(),
                    task.fork(),
                    new SubmissionPublisher<>());
        }
    }
}
