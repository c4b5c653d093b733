package io.flotilla.sim;

/**
 * The one-way network path between two hosts, and its current faults. Each timed fault ends by itself.
 *
 * @hidden
 */
@SuppressWarnings("InvalidBlockTag") // Error Prone does not know the standard tag @hidden
public final class Link {
    long cutUntilNs;
    long clogUntilNs;
    long blackHoleUntilNs;
    long carriedBytes;
    private long dataHeldUntilNs;
    private long refusedUntilNs;
    private long lossUntilNs;
    private long lossPercent;
    private long doublesUntilNs;
    private long doublesPercent;
    private long disorderUntilNs;
    private long delayUntilNs;
    private long delayNs;
    private boolean flipNext;
    private boolean cutNext;
    private boolean strayNext;
    private long forgedUntilNs;
    private long narrowUntilNs;
    private long narrowFrames;

    /** The bytes of all frames that were put on this link, also those that it then lost. */
    public long carriedBytes() {
        return carriedBytes;
    }

    /** Cuts the link. Frames in flight wait with TCP semantics, and are lost otherwise. */
    public void cut(long untilNs) {
        cutUntilNs = Math.max(cutUntilNs, untilNs);
    }

    /** Holds frames until then, and delivers them together. */
    public void clog(long untilNs) {
        clogUntilNs = Math.max(clogUntilNs, untilNs);
    }

    /** Data frames wait in order while control frames pass, as behind a long send queue. */
    public void holdData(long untilNs) {
        dataHeldUntilNs = untilNs;
    }

    boolean holdsData(long nowNs) {
        return nowNs < dataHeldUntilNs;
    }

    /** Refuses new connections, although the receiver may be alive. An open connection stays. */
    void refuse(long untilNs) {
        refusedUntilNs = Math.max(refusedUntilNs, untilNs);
    }

    boolean refuses(long nowNs) {
        return nowNs < refusedUntilNs;
    }

    /** Drops frames silently, as on a half-open connection. */
    public void blackHole(long untilNs) {
        blackHoleUntilNs = Math.max(blackHoleUntilNs, untilNs);
    }

    /** Drops this percentage of messages. */
    public void lose(long percent, long untilNs) {
        lossPercent = percent;
        lossUntilNs = untilNs;
    }

    /** Duplicates this percentage of messages. */
    public void repeat(long percent, long untilNs) {
        doublesPercent = percent;
        doublesUntilNs = untilNs;
    }

    /** Reorders messages. */
    public void disorder(long untilNs) {
        disorderUntilNs = untilNs;
    }

    /** Adds latency. */
    public void delay(long moreNs, long untilNs) {
        delayNs = moreNs;
        delayUntilNs = untilNs;
    }

    /** Flips one bit of the next frame. */
    public void flipNext() {
        flipNext = true;
    }

    /** Truncates the next frame, and breaks the connection after it. */
    public void cutNext() {
        cutNext = true;
    }

    /** The next connection that is made reaches another host. */
    public void strayNext() {
        strayNext = true;
    }

    /** Sends forged responses over this link, to the requests that its receiver sends to other hosts. */
    public void forgeAnswers(long untilNs) {
        forgedUntilNs = Math.max(forgedUntilNs, untilNs);
    }

    boolean forgesAnswers(long nowNs) {
        return nowNs < forgedUntilNs;
    }

    /** Limits the number of frames in flight. */
    public void narrow(long frames, long untilNs) {
        narrowFrames = frames;
        narrowUntilNs = untilNs;
    }

    /** Whether another frame fits, given the number in flight. */
    boolean hasCapacity(long nowNs, long underWay) {
        return nowNs >= narrowUntilNs || underWay < narrowFrames;
    }

    boolean takeCut() {
        boolean cut = cutNext;
        cutNext = false;
        return cut;
    }

    boolean takeStray() {
        boolean stray = strayNext;
        strayNext = false;
        return stray;
    }

    public boolean isCut(long nowNs) {
        return nowNs < cutUntilNs;
    }

    boolean isBlackHole(long nowNs) {
        return nowNs < blackHoleUntilNs;
    }

    boolean losesNow(long nowNs, SeededNumbers numbers) {
        return nowNs < lossUntilNs && numbers.chance(lossPercent);
    }

    boolean repeatsNow(long nowNs, SeededNumbers numbers) {
        return nowNs < doublesUntilNs && numbers.chance(doublesPercent);
    }

    boolean isDisordered(long nowNs) {
        return nowNs < disorderUntilNs;
    }

    public long extraDelayNs(long nowNs) {
        return nowNs < delayUntilNs ? delayNs : 0;
    }

    boolean takeFlip() {
        boolean flip = flipNext;
        flipNext = false;
        return flip;
    }

    /** Ends all faults. */
    void heal() {
        cutUntilNs = 0;
        clogUntilNs = 0;
        blackHoleUntilNs = 0;
        dataHeldUntilNs = 0;
        refusedUntilNs = 0;
        lossUntilNs = 0;
        doublesUntilNs = 0;
        disorderUntilNs = 0;
        delayUntilNs = 0;
        flipNext = false;
        cutNext = false;
        strayNext = false;
        forgedUntilNs = 0;
        narrowUntilNs = 0;
    }
}
