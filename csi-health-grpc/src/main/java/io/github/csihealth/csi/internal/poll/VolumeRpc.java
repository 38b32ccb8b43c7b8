package io.github.csihealth.csi.internal.poll;

import com.google.common.util.concurrent.ListenableFuture;
import io.github.csihealth.csi.v1.VolumeHealth;
import io.grpc.Deadline;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;

/**
 * An RPC that returns the health of one volume.
 *
 * @param <V> what a call is about: a volume handle, or a volume at one of its paths
 * @param name the name of the RPC, for the poll's problems
 * @param volumeId returns the handle of a volume
 * @param secrets returns the secrets for a volume's call. They are passed to the sender, and
 *     redacted from the response
 * @param sender starts a call
 */
public record VolumeRpc<V>(
    String name,
    Function<V, String> volumeId,
    Function<V, Map<String, String>> secrets,
    Sender<V> sender) {

  /** Starts a call. Its result is empty if the response has no health. */
  public interface Sender<V> {
    ListenableFuture<Optional<VolumeHealth>> send(
        V volume, Map<String, String> secrets, Deadline deadline);
  }
}
