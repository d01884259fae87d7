package io.leasehold.raft.member;

import io.leasehold.LeaseUnavailableException;
import io.leasehold.ProviderContext;
import io.leasehold.ProviderSettings;
import io.leasehold.ProviderSettings.Setting;
import io.leasehold.internal.Internal;
import io.leasehold.raft.RaftProviderFactory;
import io.leasehold.recordstore.RecordStore;
import io.leasehold.recordstore.spi.RecordStoreFactory;
import java.io.IOException;
import java.util.List;

/**
 * Starts a member in this process, which ends with its provider: {@code raft-member:?id=n1&peers=…&directory=…}.
 *
 * @hidden
 */
@Internal
public final class RaftMemberFactory extends RecordStoreFactory {

    /** For {@link java.util.ServiceLoader}. */
    public RaftMemberFactory() {
        super("raft-member", RaftProviderFactory.features());
    }

    @Override
    public String description() {
        return "A member of a group in this process; needs no other server.";
    }

    @Override
    public List<Setting<?>> settings() {
        return RaftNodeConfig.settings();
    }

    @Override
    public RecordStore connect(ProviderSettings settings, ProviderContext context) {
        if (!settings.hosts().isEmpty() || settings.sslContext().isPresent()) {
            throw new IllegalArgumentException(
                    "'" + settings + "' is not of the form raft-member:?id=…&peers=…&directory=…; TLS needs files");
        }
        RaftNodeConfig config = new RaftNodeConfig(settings);
        try {
            RaftLeaseNode node = RaftLeaseNode.start(config, ExpiryIndex::create, context.clock());
            return RaftProviderFactory.storeOf(node.group(), config.get(RaftNodeConfig.SMALLEST_TTL), node::close);
        } catch (IOException e) {
            throw new LeaseUnavailableException(config + " cannot start: " + e.getMessage(), e);
        }
    }
}
