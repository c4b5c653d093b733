package io.flotilla.server;

import static io.flotilla.server.StoredCopy.BY_LOG;

import io.flotilla.FlotillaException;
import io.flotilla.server.RecoveryPlan.Step;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Decides how one group continues.
 *
 * <p>Safety argument: a group is kept only if some surviving replica of the chosen history could win an election among
 * the survivors that can vote. By leader completeness (thesis §3.6.1), that log has every committed entry. Otherwise
 * one replica is repaired, and all others stay stopped.
 */
final class GroupRecovery {
    /** The histories of the eligible copies. */
    final Histories histories;

    private final long id;
    private final List<StoredCopy> all;
    /** The copies from which the group may continue. The others are discarded. */
    private final List<StoredCopy> copies;

    private final KeptSide side;

    GroupRecovery(long id, List<StoredCopy> all, KeptSide side) {
        this.id = id;
        this.all = all;
        this.side = side;
        this.copies = side.eligible(id, all);
        this.histories = new Histories(copies);
        Map<Long, List<String>> byUid = new LinkedHashMap<>();
        copies.forEach(copy -> byUid.computeIfAbsent(copy.log().uid(), uid -> new ArrayList<>())
                .add(copy.server()));
        if (byUid.size() > 1) {
            boolean split = copies.stream()
                            .map(copy -> copy.owner().lastRanAs())
                            .distinct()
                            .count()
                    > 1;
            throw split
                    ? new FlotillaException.InvalidRequest(Json.printable(
                            "the servers " + byUid.values() + " have run apart, and have each created a group " + id
                                    + "; choose one side with --keep SERVER"))
                    : GroupConflicts.conflict(id, byUid.values());
        }
    }

    /** For a group of the application. The operator's choice counts only if every eligible history lacks writes. */
    RecoveryPlan.Group decide(List<Inspection> keep) {
        if (!histories.isSplit()) {
            return ofOneHistory();
        }
        return histories
                .complete()
                .or(() -> histories.of(keep))
                .map(head -> continueWith(head, Optional.of(head)))
                .orElseGet(() -> withoutChoice(Step.UNDECIDED, "each history has writes that another lacks"));
    }

    /** For the metadata group and the servers' group, whose commands are the servers' own, and need no operator. */
    RecoveryPlan.Group follow(List<Inspection> preferred) {
        if (!histories.isSplit()) {
            return ofOneHistory();
        }
        StoredCopy head = histories
                .of(preferred)
                .or(histories::complete)
                .or(this::newestUsable)
                .orElseThrow();
        return continueWith(head, Optional.of(head));
    }

    private RecoveryPlan.Group ofOneHistory() {
        return copies.stream()
                .max(BY_LOG)
                .map(newest -> continueWith(newest, newestUsable()))
                .orElseGet(this::unrecoverable);
    }

    private Optional<StoredCopy> newestUsable() {
        return copies.stream()
                .filter(StoredCopy::isUsable)
                .max(Comparator.comparing((StoredCopy copy) -> !copy.differs()).thenComparing(BY_LOG));
    }

    /**
     * @param reference a copy of the history that is kept if it has a majority
     * @param candidate the copy to repair otherwise
     */
    private RecoveryPlan.Group continueWith(StoredCopy reference, Optional<StoredCopy> candidate) {
        List<StoredCopy> current = copies.stream()
                .filter(copy -> copy.sharesHistory(reference) && copy.mayStay())
                .filter(copy -> !copy.isEmptyAndUnknownTo(reference))
                .toList();
        List<StoredCopy> voting = current.stream().filter(StoredCopy::canVote).toList();
        Optional<StoredCopy> electable =
                voting.stream().filter(copy -> canWin(copy, voting)).max(BY_LOG);
        if (electable.isPresent() && !needsRepair(electable.get(), voting, candidate)) {
            boolean split = all.stream().anyMatch(copy -> !copy.sharesHistory(reference));
            return continuing(split ? Step.CHOOSE : Step.KEEP, electable.get(), current);
        }
        return candidate
                .map(chosen -> continuing(Step.REPAIR, chosen, List.of(chosen)))
                .orElseGet(this::unrecoverable);
    }

    /** Another side's copy cannot continue the group. It may be the last one, so only the operator may delete it. */
    private RecoveryPlan.Group unrecoverable() {
        List<String> foreign = all.stream()
                .filter(copy -> !copy.isOneOf(copies))
                .map(StoredCopy::server)
                .toList();
        if (!foreign.isEmpty()) {
            throw new FlotillaException.InvalidRequest(Json.printable("the kept side has no usable copy of group " + id
                    + ", and the other side's copy on " + foreign
                    + " cannot replace it. Add the file of a server of the"
                    + " kept side that has the group, or keep the other side."
                    + (id == KeptSide.SHARD_MAP
                            ? ""
                            : " To give the group up, copy that directory, which may have newer writes, run flotilla discard "
                                    + id + " --force there, and inspect that server again")));
        }
        return withoutChoice(
                Step.UNRECOVERABLE,
                copies.stream().map(copy -> copy.server() + ": " + copy.flaw()).collect(Collectors.joining("; ")));
    }

    /** Whether a group that could elect a leader is repaired all the same. */
    private boolean needsRepair(StoredCopy electable, List<StoredCopy> voting, Optional<StoredCopy> candidate) {
        // If no electable voter has a usable state, fall back to a usable copy that may not vote.
        boolean fallsBack = voting.stream().noneMatch(copy -> copy.isUsable() && canWin(copy, voting))
                && copies.stream().anyMatch(copy -> !copy.mayStay() && copy.isUsable());
        // An earlier plan may have continued the group elsewhere, so the majority that has missed it proves nothing.
        boolean outdated = voting.stream().allMatch(StoredCopy::missedRecovery) && electable.isUsable();
        // The voters may have been rolled back further than the disabled copy, with no peer left to detect that.
        boolean behindDisabled = candidate
                .filter(copy -> copy.owner().disabled() && BY_LOG.compare(copy, electable) > 0)
                .isPresent();
        return fallsBack || outdated || behindDisabled;
    }

    private static boolean canWin(StoredCopy candidate, List<StoredCopy> voting) {
        List<List<Inspection.Voter>> quorums = candidate.log().quorums();
        Predicate<Inspection.Voter> grants =
                voter -> voting.stream().anyMatch(copy -> copy.is(voter) && BY_LOG.compare(copy, candidate) <= 0);
        return !candidate.log().witness()
                && quorums.stream().flatMap(List::stream).anyMatch(candidate::is)
                && quorums.stream()
                        .allMatch(voters -> 2 * voters.stream().filter(grants).count() > voters.size());
    }

    private RecoveryPlan.Group continuing(Step step, StoredCopy chosen, List<StoredCopy> kept) {
        List<String> discards = new ArrayList<>();
        List<String> notes = new ArrayList<>();
        Histories found = new Histories(all);
        if (ReservedGroups.contains(id) && !side.includes(chosen.owner())) {
            notes.add("the kept side has no usable copy, so this one may not fit the other groups");
        }
        if (chosen.missedRecovery() && !found.isSplit()) {
            notes.add(chosen.server() + " has missed a recovery, so it lacks any writes since then");
        }
        if (step == Step.REPAIR && chosen.differs()) {
            notes.add("the state of " + chosen.server() + " has differed from that of a majority, and may be wrong");
        }
        if (chosen.owner().disabled()) {
            notes.add(chosen.server() + " was rolled back, so it lacks any writes since then");
        }
        for (StoredCopy copy : all) {
            if (copy.isOneOf(kept)) {
                continue;
            }
            discards.add(copy.server());
            if (copy.log().uid() != chosen.log().uid()) {
                notes.add("another group with this id on " + copy.server() + " is given up");
            } else if (BY_LOG.compare(copy, chosen) > 0 && !copy.flaw().isEmpty()) {
                notes.add("the newer log of " + copy.server() + " is given up: " + copy.flaw());
            } else if (!copy.sharesHistory(chosen) && copy.hasWritesBeyond(chosen)) {
                notes.add("a repair separates the log of " + copy.server() + " (term "
                        + copy.log().lastTerm() + ", index " + copy.log().lastIndex()
                        + ") from this one, so its own writes are given up");
            } else if (!copy.isOneOf(copies) && BY_LOG.compare(copy, chosen) > 0 && copy.hasWritesBeyond(chosen)) {
                notes.add(copy.server() + " is not on the kept side, so its newer writes are given up");
            }
        }
        return new RecoveryPlan.Group(
                id,
                step,
                chosen.server(),
                chosen.log().lastTerm(),
                chosen.log().lastIndex(),
                discards,
                String.join("; ", notes),
                found.describe());
    }

    private RecoveryPlan.Group withoutChoice(Step step, String note) {
        return new RecoveryPlan.Group(id, step, "", 0, 0, List.of(), note, histories.describe());
    }
}
