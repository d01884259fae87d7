package io.leasehold.jdbc;

import org.jspecify.annotations.NullMarked;

/**
 * Says which faults can cost a server its last commits. Each reason names the setting that is to blame, and is empty if that fault loses nothing.
 *
 * @param inCrash why the server does not promise its commits after a crash
 * @param inPowerCut why it does not after a power cut, which is a crash too
 */
@NullMarked
record CommitLoss(String inCrash, String inPowerCut) {

    CommitLoss {
        inPowerCut = inCrash.isEmpty() ? inPowerCut : inCrash;
    }

    /** Whether a restart can have lost commits. A client cannot tell what has caused it. */
    boolean isPossible() {
        return !inPowerCut.isEmpty();
    }
}
