package io.flotilla.example.ledger.demo;

import io.flotilla.NodeHost;
import io.flotilla.RecordedReplica;
import io.flotilla.ReplicaRole;
import io.flotilla.client.SessionCommand;
import io.flotilla.example.infrastructure.LineServer;
import io.flotilla.example.ledger.Ledger;
import io.flotilla.example.ledger.Statement;
import io.flotilla.example.ledger.Transfer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Serves a {@link Ledger} through a {@link LineServer}. */
public final class LedgerServer {
    /** No longer than an election, so that the demo's clients see timeouts and repeat tickets themselves. */
    private static final Duration SUBMIT_TIMEOUT = Duration.ofSeconds(1);

    private static final Duration DRAIN_TIMEOUT = Duration.ofSeconds(30);

    private final Ledger ledger;

    private LedgerServer(Ledger ledger) {
        this.ledger = ledger;
    }

    /** The arguments are the host id and its data directory. */
    public static void main(String[] args) {
        try (var ledger = new Ledger(args[0], Path.of(args[1]))) {
            new LineServer(ledger.host(), new LedgerServer(ledger)::execute).run();
        }
    }

    private @Nullable Object execute(String verb, List<String> args) {
        NodeHost host = ledger.host();
        return switch (verb) {
            case "create" ->
                ledger.create(number(args, 0), args.subList(1, args.size())).join();
            case "move" ->
                ledger.move(number(args, 0), args.subList(1, args.size())).join();
            case "destroy" -> ledger.destroy(number(args, 0)).join();
            case "prepare" -> {
                var transfer = new Transfer(
                        number(args, 1), Integer.parseInt(args.get(2)), Integer.parseInt(args.get(3)), number(args, 4));
                SessionCommand ticket =
                        ledger.prepare(number(args, 0), transfer).join();
                yield Base64.getEncoder().encodeToString(ticket.toBytes());
            }
            case "submit" -> {
                SessionCommand ticket =
                        SessionCommand.fromBytes(Base64.getDecoder().decode(args.get(0)));
                yield ledger.submit(ticket, SUBMIT_TIMEOUT)
                        .join()
                        .map(LedgerServer::format)
                        .orElse("");
            }
            case "statement" ->
                format(ledger.statement(number(args, 0), Integer.parseInt(args.get(1)))
                        .join());
            case "drain" -> host.drain(DRAIN_TIMEOUT).join().size();
            case "books" ->
                host.groups().recorded().stream().map(RecordedReplica::groupId).toList();
            case "leaderships" ->
                host.info().groups().stream()
                        .filter(group -> group.replicaRole() == ReplicaRole.LEADER)
                        .count();
            default -> throw new IllegalArgumentException("unknown request " + verb);
        };
    }

    private static long number(List<String> args, int position) {
        return Long.parseLong(args.get(position));
    }

    private static String format(Statement statement) {
        return statement.balanceCents()
                + statement.transferIds().stream().map(id -> " " + id).collect(Collectors.joining());
    }

    /** Parses the answer to {@code submit} or {@code statement}. */
    static Statement parseStatement(String answer) {
        List<Long> numbers = Stream.of(answer.split(" ", -1)).map(Long::valueOf).toList();
        return new Statement(numbers.get(0), numbers.subList(1, numbers.size()));
    }
}
