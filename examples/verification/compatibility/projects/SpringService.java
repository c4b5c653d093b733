package com.example;

import io.flotilla.entities.Command;
import io.flotilla.entities.Context;
import io.flotilla.entities.Entity;
import io.flotilla.entities.EntityClient;
import io.flotilla.entities.Kind;
import io.flotilla.entities.Message;
import io.flotilla.json.JsonCodec;
import io.flotilla.json.JsonCodecs;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Profile;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;

/** A sum behind HTTP, which expires after an idle day. It is a server, or a client with the profile "client". */
@SpringBootApplication
@RestController
public class SpringService {
    record Sum(double total, String note) {}

    @Kind("sum")
    static final class Sums extends Entity<Sum> {
        record Add(double amount) implements Command<Sum> {}

        record Expire() implements Message {}

        Sum on(Add add, Context<Sum> sum) {
            sum.setTimer(new Expire(), Duration.ofDays(1));
            return sum.set(new Sum(sum.state().total() + add.amount(), "\uD83D\uDE00/"));
        }

        void on(Expire expire, Context<Sum> sum) {
            sum.delete();
        }
    }

    private static final JsonCodec<Sum> SUM = JsonCodecs.of(Sum.class);

    private final EntityClient<Sums> sums;

    SpringService(EntityClient<Sums> sums) {
        this.sums = sums.withTimeout(Duration.ofSeconds(20));
    }

    public static void main(String[] args) {
        SpringApplication.run(SpringService.class, args);
    }

    @Bean
    @Profile("!client")
    static Sums sums() {
        return new Sums();
    }

    /** Always fails, because an id cannot be empty. */
    @PostMapping("/invalid")
    CompletableFuture<Sum> invalid() {
        return sums.call("", new Sums.Add(1));
    }

    /** Returns the codec's own bytes. The pause lets a check stop the process during a request. */
    @PostMapping("/add")
    String add(@RequestParam("amount") double amount, @RequestParam("pauseMs") long pauseMs)
            throws InterruptedException {
        System.out.println("pausing for " + pauseMs + " ms");
        Thread.sleep(pauseMs);
        Sum sum = sums.call("sum", new Sums.Add(amount)).join();
        return new String(SUM.encode(sum), StandardCharsets.UTF_8);
    }
}
