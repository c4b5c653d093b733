/**
 * Cluster membership. {@code MemberChanges} adds a host to all groups, removes it, or cancels a pending change. {@code
 * AddressBook} maps host ids to Raft addresses.
 */
@NullMarked
package io.flotilla.example.kv.members;

import org.jspecify.annotations.NullMarked;
