package io.flotilla.example.orders;

import io.flotilla.shards.EventSink;
import java.time.Duration;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;

/** One server. It prints the feed of the orders whose groups it leads. */
@SpringBootApplication
@Import(Stock.class)
public class OrdersApplication {
    public static void main(String[] args) {
        SpringApplication.run(OrdersApplication.class, args);
    }

    @Bean
    Order order(@Value("${orders.time-to-pay:30m}") Duration timeToPay) {
        return new Order(timeToPay);
    }

    @Bean
    EventSink feed() {
        return Order.sink(System.out::println);
    }
}
