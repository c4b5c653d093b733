package com.example;

import io.flotilla.GroupCodec;
import io.flotilla.json.JsonCodec;
import io.flotilla.json.JsonCodecs;
import io.flotilla.shards.Partition;
import io.flotilla.shards.PartitionReader;
import io.flotilla.shards.Shards;
import io.flotilla.shards.TypedPartitionMachine;
import io.flotilla.shards.TypedShards;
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
    record Add(double amount) {}

    record Sum(double total, String note) {}

    static final GroupCodec<Add, Add, Sum> CODEC = JsonCodecs.group(Add.class, Add.class, Sum.class);
    static final JsonCodec<Sum> SUM = JsonCodecs.of(Sum.class);
    static final byte[] ROW = {};

    static final class Sums extends TypedPartitionMachine<Add, Add, Sum> {
        Sums() {
            super(CODEC);
        }

        @Override
        protected Sum apply(Add add, Partition partition) {
            Sum sum = query(add, partition);
            partition.put(ROW, SUM.encode(sum));
            partition.setTimer("idle", Duration.ofDays(1));
            return sum;
        }

        @Override
        public void onTimer(String name, Partition partition) {
            partition.delete(ROW);
        }

        @Override
        protected Sum query(Add add, PartitionReader partition) {
            Sum old = SUM.decodeOrNull(partition.get(ROW));
            return new Sum(add.amount() + (old == null ? 0 : old.total()), "\uD83D\uDE00/");
        }
    }

    private final TypedShards<Add, Add, Sum> sums;

    SpringService(Shards shards) {
        sums = TypedShards.of(shards, CODEC);
    }

    public static void main(String[] args) {
        SpringApplication.run(SpringService.class, args);
    }

    @Bean
    @Profile("!client")
    static Sums machine() {
        return new Sums();
    }

    /** Always fails, because a routing key cannot be empty. */
    @PostMapping("/invalid")
    CompletableFuture<Sum> invalid() {
        return sums.propose("", new Add(1), Duration.ofSeconds(20));
    }

    /** Returns the codec's own bytes. The pause lets a check stop the process during a request. */
    @PostMapping("/add")
    String add(@RequestParam("amount") double amount, @RequestParam("pauseMs") long pauseMs)
            throws InterruptedException {
        System.out.println("pausing for " + pauseMs + " ms");
        Thread.sleep(pauseMs);
        Sum sum = sums.propose("sum", new Add(amount), Duration.ofSeconds(20)).join();
        return new String(SUM.encode(sum), StandardCharsets.UTF_8);
    }
}
