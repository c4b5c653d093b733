package io.flotilla.engine.identity;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.codec.Handshake;
import io.flotilla.codec.Lane;
import io.flotilla.codec.RecordCodec;
import io.flotilla.codec.StoredRecord.AddressRecord;
import io.flotilla.config.Limits;
import io.flotilla.model.Member;
import io.flotilla.model.MemberRole;
import io.flotilla.model.Membership;
import io.flotilla.model.internal.StorePoint;
import io.flotilla.testkit.CapturedTransport;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Which address of a host counts, and when the transport hears of it. */
@Tag("slow")
class AddressBookTest {
    /** Keeps every book that it was given. */
    private static final class Books extends CapturedTransport {
        final List<Map<String, List<String>>> given = new ArrayList<>();

        @Override
        public void setAllAddresses(Map<String, List<String>> hostIdToAddresses) {
            if (hostIdToAddresses.values().stream().anyMatch(all -> all.contains("forbidden:1"))) {
                throw new IllegalArgumentException("not there");
            }
            given.add(hostIdToAddresses);
        }

        @Override
        public @Nullable String refusal(String address) {
            return address.startsWith("forbidden") ? "not there" : null;
        }

        Map<String, List<String>> last() {
            return given.get(given.size() - 1);
        }
    }

    private final Books transport = new Books();
    private final TreeMap<String, byte[]> records = new TreeMap<>();
    private final AddressBook book = open(Map.of("h2", "told:2"));

    private AddressBook open(Map<String, String> told) {
        return new AddressBook("h1", "own:1", transport, told, records);
    }

    private static Handshake from(String host, String address, long store, long opening) {
        return new Handshake(
                1,
                1,
                "sim",
                host,
                store,
                1,
                Lane.MESSAGES,
                Limits.MAX_FRAME_BYTES,
                0,
                "h1",
                address,
                new StorePoint(1, opening, 1, 1),
                StorePoint.NONE,
                null,
                0);
    }

    private boolean met(String host, String address) {
        return book.onHandshake(from(host, address, 5, 1));
    }

    private static Membership membership(String... hostsAndAddresses) {
        SortedMap<Long, Member> members = new TreeMap<>();
        for (int i = 0; i < hostsAndAddresses.length; i += 2) {
            Member member = Member.of(hostsAndAddresses[i], MemberRole.VOTER);
            members.put(i + 1L, member.withAddress(hostsAndAddresses[i + 1]));
        }
        return Membership.of(members, new TreeSet<>(), members.lastKey());
    }

    @Test
    void addressOrderIsAdvertisedThenMembershipThenConfigured() {
        book.onMembership(membership("h1", "else:1", "h2", "member:2", "h3", "", "h4", "member:4"));
        assertThat(transport.last()).isEqualTo(Map.of("h2", List.of("member:2", "told:2"), "h4", List.of("member:4")));
        assertThat(met("h2", "said:2")).as("to be recorded").isTrue();
        assertThat(met("h3", "said:3")).isTrue();
        assertThat(transport.last())
                .containsEntry("h2", List.of("said:2", "member:2", "told:2"))
                .containsEntry("h3", List.of("said:3"));
        assertThat(book.addresses()).isEqualTo(Map.of("h1", "own:1", "h2", "said:2", "h3", "said:3", "h4", "member:4"));
    }

    @Test
    void transportIsToldOnlyOfChanges() {
        met("h2", "said:2");
        int before = transport.given.size();
        assertThat(met("h2", "said:2")).isFalse();
        book.onMembership(membership("h2", "told:2"));
        book.onMembership(membership("h2", ""));
        book.setConfiguredAddresses(Map.of("h2", "told:2"));
        assertThat(transport.given).hasSize(before);
    }

    @Test
    void changedConfiguredAddressReplacesLearnedOnes() {
        book.onMembership(membership("h2", "member:2", "h3", "member:3"));
        met("h2", "said:2");
        book.setConfiguredAddresses(Map.of("h2", "told:22"));
        assertThat(transport.last()).isEqualTo(Map.of("h2", List.of("told:22"), "h3", List.of("member:3")));
        assertThat(met("h2", "said:2")).as("it says so still").isTrue();
        assertThat(transport.last()).containsEntry("h2", List.of("said:2", "told:22"));
        book.setConfiguredAddresses(Map.of("h2", "told:22", "h3", "told:3"));
        assertThat(transport.last())
                .as("what is said again is no new word")
                .isEqualTo(Map.of("h2", List.of("said:2", "told:22"), "h3", List.of("told:3")));
    }

    @Test
    void rejectedAddressesLeaveTheBookUnchanged() {
        met("h2", "said:2");
        Map<String, String> before = book.addresses();
        assertThatThrownBy(() -> book.setConfiguredAddresses(Map.of("h2", "forbidden:1")))
                .isInstanceOf(IllegalArgumentException.class);
        assertThat(book.addresses()).isEqualTo(before);
        met("h3", "said:3");
        assertThat(transport.last()).containsEntry("h2", List.of("said:2", "told:2"));
    }

    @Test
    void newestOpeningOfAStoreIsAccepted() {
        assertThat(book.onHandshake(from("h2", "new:2", 5, 8))).isTrue();
        assertThat(book.onHandshake(from("h2", "late:2", 5, 7))).isFalse();
        assertThat(book.addresses()).containsEntry("h2", "new:2");
        assertThat(book.onHandshake(from("h2", "other-store:2", 6, 1))).isTrue();
        assertThat(book.addresses()).containsEntry("h2", "other-store:2");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "nonsense",
                "host:",
                "host:0",
                "host:65536",
                "a b:1",
                "x\nFAKE LINE:1",
                "::1:7000",
                "0.0.0.0:1",
                "0:1",
                "*:1",
                "[::]:1",
                "[0:0:0:0:0:0:0:0]:1",
                "[::ffff:0.0.0.0]:1",
                "own:1",
                "forbidden:2"
            })
    void anAddressThatLeadsNowhereIsIgnored(String address) {
        assertThat(met("h2", address)).isFalse();
        book.onMembership(membership("h2", address));
        assertThat(book.addresses()).containsEntry("h2", "told:2");
    }

    @Test
    void peerAdvertisingNoAddressKeepsItsConfiguredOne() {
        assertThat(met("h2", "")).isFalse();
        assertThat(met("h3", "")).isFalse();
        assertThat(transport.last()).isEqualTo(Map.of("h2", List.of("told:2")));
    }

    /** A host that left long ago still has a record, but is not needed. */
    @Test
    void persistedAddressIsUsedOnlyOnceTheHostIsNeeded() {
        for (String host : List.of("h2", "h3", "h4")) {
            records.put(AddressBook.key(host), RecordCodec.encode(new AddressRecord(host + ":9")));
        }
        records.put(AddressBook.key("h5"), RecordCodec.encode(new AddressRecord("forbidden:9")));
        AddressBook again = open(Map.of("h2", "told:2", "h5", "told:5"));
        assertThat(transport.last()).isEqualTo(Map.of("h2", List.of("h2:9", "told:2"), "h5", List.of("told:5")));
        again.onMembership(membership("h3", ""));
        assertThat(transport.last()).containsEntry("h3", List.of("h3:9")).doesNotContainKey("h4");
        again.onHandshake(from("h4", "", 5, 1));
        assertThat(transport.last()).containsEntry("h4", List.of("h4:9"));
    }

    @Test
    void addressesOfUnknownHostsAreBounded() {
        for (int i = 0; i <= AddressBook.MAX_UNKNOWN_HOSTS; i++) {
            met("stranger" + i, "there:" + (i + 1));
        }
        assertThat(transport.last()).hasSize(AddressBook.MAX_UNKNOWN_HOSTS + 1);
        assertThat(met("h2", "said:2")).as("whom somebody has named").isTrue();
    }

    @Test
    void hostThatWasNamedAfterTheDecisionIsNotForgotten() {
        Membership members = membership("h3", "member:3");
        book.onMembership(members);
        assertThat(book.takeRenewed()).containsExactly("h3");
        book.onMembership(members);
        assertThat(book.forgetUnlessRenewed("h3")).isFalse();

        book.takeRenewed();
        assertThat(book.forgetUnlessRenewed("h2")).as("configured").isFalse();
        assertThat(book.forgetUnlessRenewed("h3")).isTrue();
        assertThat(transport.last()).containsOnlyKeys("h2");
    }

    @Test
    void wildcardAddressIsNotAdvertised() {
        assertThat(own("own:0")).as("the port that was taken").isEqualTo("h1:1");
        assertThat(own("[::1]:7000")).isEqualTo("[::1]:7000");
        assertThat(own("")).isEmpty();
        assertThat(own("0.0.0.0:7000")).isEmpty();
    }

    private String own(String address) {
        return new AddressBook("h1", address, transport, Map.of(), records).ownAddress();
    }
}
