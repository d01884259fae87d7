package io.leasehold.raft.member.internal.storage;

import java.nio.file.Path;

/**
 * Reports that a file is not what the member has written. Applications never get this type: {@code RaftLeaseNode.start} turns it into a
 * {@code DamagedFileException}, whose constructor is not public.
 */
public final class FileDamageException extends IllegalStateException {

    /** What an operator does with a member that has lost data. */
    public static final String REMEDY =
            "Restore the member from its peers: run 'leasehold raft restore' with the options of"
                    + " 'leasehold raft start', and start it again. If no majority is left, see 'leasehold raft recover --help'";

    private static final long serialVersionUID = 1;

    /** The file and its damage. */
    private final String finding;

    public FileDamageException(Path file, String how) {
        this("file " + file + " is damaged: " + how);
    }

    private FileDamageException(String finding) {
        super(finding + ". " + REMEDY);
        this.finding = finding;
    }

    /** The message without the remedy. */
    public String finding() {
        return finding;
    }
}
