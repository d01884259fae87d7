import io.leasehold.tck.Redeployment;
import org.jspecify.annotations.NullMarked;

/** Takes a lease in one class loader after another, as an application server does with a war. */
@NullMarked
public final class Redeploy {
    public static void main(String[] uri) {
        Redeployment.requireUnloaded(uri[0]);
        System.out.println("the ended deployments are unloaded");
    }
}
