package io.flotilla.example.orders.tutorial;

import static io.flotilla.Blocking.await;

import io.flotilla.ClusterClient;
import io.flotilla.FlotillaException.Rejected;
import io.flotilla.entities.EntityClient;
import io.flotilla.example.orders.Order;
import io.flotilla.shards.Shards;
import io.flotilla.transport.ClientEnvironment;

/** The arguments are {@code place}, {@code pay} or {@code get}, and the id of an order. */
public final class Client {
    private Client() {}

    public static void main(String[] args) throws InterruptedException {
        if (args.length != 2 || !args[0].matches("place|pay|get")) {
            System.out.println("usage: place|pay|get ID");
            System.exit(2);
        }
        String id = args[1];
        try (var client = ClusterClient.connect(ClientEnvironment.load().build())) {
            var orders = EntityClient.of(Shards.of(client), Order.class);
            var answer = switch (args[0]) {
                case "place" -> orders.call(id, new Order.Place("ada", "tea", 2));
                case "pay" -> orders.call(id, new Order.Pay());
                default -> orders.query(id, new Order.Get());
            };
            Order.State order = await(answer);
            System.out.println(id + (order == null ? " does not exist" : " is " + order.status()));
        } catch (Rejected rejected) {
            System.out.println(id + " is rejected: " + rejected.code());
        }
    }
}
