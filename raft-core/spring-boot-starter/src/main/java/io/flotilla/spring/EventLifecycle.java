package io.flotilla.spring;

import io.flotilla.shards.ShardService;
import org.springframework.context.SmartLifecycle;

/**
 * Delivers events only while the context runs. Its phase starts last and stops first, so the sink finds all listeners
 * and other beans ready.
 */
final class EventLifecycle implements SmartLifecycle {
    private final ShardService service;
    private volatile boolean running;

    /** @param service its events must be paused */
    EventLifecycle(ShardService service) {
        this.service = service;
    }

    @Override
    public void start() {
        running = true;
        service.resumeEvents();
    }

    @Override
    public void stop() {
        running = false;
        service.pauseEvents().join();
    }

    @Override
    public void stop(Runnable stopped) {
        running = false;
        var unused = service.pauseEvents().thenRun(stopped);
    }

    @Override
    public boolean isRunning() {
        return running;
    }
}
