package io.flotilla;

/**
 * The link from a host to one peer.
 *
 * @param roundTripNs the shortest round trip of the last few seconds, in nanoseconds; 0 until it is measured
 * @param windowBytes how many bytes may be in flight; follows the link's speed
 * @param inFlightBytes the bytes that have no receipt yet
 * @param waitingGroups the groups and requests that wait for the window
 * @param resentBytes the bytes of entries that a leader has sent a second time, since the host was opened
 */
public record PeerInfo(long roundTripNs, long windowBytes, long inFlightBytes, int waitingGroups, long resentBytes) {}
