package io.leasehold.recordstore.spi;

import io.leasehold.ProviderSettings;
import io.leasehold.ProviderSettings.Setting;
import io.leasehold.internal.Internal;
import io.leasehold.recordstore.RecordStore.Origin;
import org.jspecify.annotations.NullMarked;

/**
 * The values of the setting {@code grace-period}, which Redis and SQL share.
 *
 * @hidden
 */
@Internal
@NullMarked
public enum GraceSetting {
    ON,
    OFF;

    public static final Setting<GraceSetting> SETTING = Setting.choice(
            "grace-period",
            ON,
            "Whether new locks wait for one ttl after a failover or restart that may have lost grants. Without that, a key can have two holders.");

    /** What a store answers if the user has turned the grace period off. */
    public static final Origin TURNED_OFF = Origin.withoutGracePeriod("grace-period is off");

    public static boolean isOn(ProviderSettings settings) {
        return settings.get(SETTING) == ON;
    }
}
