package io.flotilla.compatibility.orders;

import io.flotilla.shards.EventSink;
import java.time.Duration;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.annotation.Bean;

/** One server. It prints the feed of the orders whose groups it leads. */
@SpringBootApplication
public class OrdersApplication {
    public static void main(String[] args) {
        SpringApplication.run(OrdersApplication.class, args);
    }

    @Bean
    Orders orders(@Value("${orders.time-to-pay:30m}") Duration timeToPay) {
        return new Orders(timeToPay, Model.CODEC);
    }

    @Bean
    EventSink feed() {
        return Orders.sink(System.out::println);
    }
}
