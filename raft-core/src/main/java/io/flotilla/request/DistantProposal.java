package io.flotilla.request;

import org.jspecify.annotations.Nullable;

/** A proposal for a group that has no replica on this host. It counts against the limit that all of these share. */
public record DistantProposal(Proposal proposal, @Nullable String toHost) implements RoutedProposal {}
