package io.flotilla.example.orders.demo;

import io.flotilla.example.infrastructure.Feed;
import io.flotilla.example.orders.Order.Place;
import io.flotilla.example.orders.Order.State;
import io.flotilla.example.orders.Order.Status;
import io.flotilla.example.orders.demo.Customers.Purchase;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Compares the service and its feed with the answers that the customers got.
 *
 * @param wrongOrders those that a search by customer lacks, or finds with another state or without an order
 * @param wrongEvents the orders whose first deliveries are not their two events, in order
 * @param earlyTimers the orders that expired before their time
 * @param wrongStock how far the stock is from the paid quantities
 */
record Audit(int orders, long paid, long wrongOrders, long wrongEvents, long earlyTimers, long wrongStock) {
    /**
     * @param found the state of each order that a search has found
     * @param stock it began at 0
     */
    static Audit of(List<Purchase> orders, Map<String, State> found, List<Feed.Delivery> feed, long stock) {
        Map<String, Map<Status, Long>> firstDeliveries = new HashMap<>();
        for (Feed.Delivery delivery : feed) {
            String[] words = delivery.text().split(" ", -1);
            firstDeliveries
                    .computeIfAbsent(words[0], key -> new LinkedHashMap<>())
                    .putIfAbsent(Status.valueOf(words[1]), delivery.timeNs());
        }
        long wrongOrders = Math.max(0, found.size() - orders.size());
        long wrongEvents = 0;
        long earlyTimers = 0;
        long sold = 0;
        for (Purchase order : orders) {
            Status end = order.paid() ? Status.PAID : Status.EXPIRED;
            Place place = order.place();
            State expected = new State(
                    end,
                    place.customer(),
                    place.item(),
                    place.quantity(),
                    order.placed().placed());
            wrongOrders += order.placed().status() == Status.UNPAID && expected.equals(found.get(order.key())) ? 0 : 1;
            Map<Status, Long> events = firstDeliveries.getOrDefault(order.key(), Map.of());
            wrongEvents += List.copyOf(events.keySet()).equals(List.of(Status.UNPAID, end)) ? 0 : 1;
            Long expiredNs = events.get(Status.EXPIRED);
            earlyTimers += expiredNs != null && expiredNs - order.startNs() < DemoServer.TIME_TO_PAY.toNanos() ? 1 : 0;
            sold += order.paid() ? place.quantity() : 0;
        }
        return new Audit(
                orders.size(),
                orders.stream().filter(Purchase::paid).count(),
                wrongOrders,
                wrongEvents,
                earlyTimers,
                Math.abs(stock + sold));
    }

    boolean isGood() {
        return wrongOrders + wrongEvents + earlyTimers + wrongStock == 0;
    }

    String sentence() {
        return isGood()
                ? "All %s orders survived the kill and the resize: %s are paid, %s have expired, and every event has arrived in order."
                        .formatted(orders, paid, orders - paid)
                : "The check has failed: %s orders are wrong, %s have wrong events, %s expired early, and the stock is off by %s."
                        .formatted(wrongOrders, wrongEvents, earlyTimers, wrongStock);
    }

    String json() {
        return ("{\"good\":%s,\"orders\":%s,\"paid\":%s,\"expired\":%s,\"wrong_orders\":%s,\"wrong_events\":%s,"
                        + "\"early_timers\":%s,\"wrong_stock\":%s}")
                .formatted(isGood(), orders, paid, orders - paid, wrongOrders, wrongEvents, earlyTimers, wrongStock);
    }
}
