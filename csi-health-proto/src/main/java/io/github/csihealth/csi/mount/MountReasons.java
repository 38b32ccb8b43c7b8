package io.github.csihealth.csi.mount;

import com.google.common.collect.ImmutableSet;
import java.util.Set;
import java.util.stream.Stream;

/**
 * The reasons that {@link MountHealth} reports besides those of {@link MountFault}, which is closed
 * so that a {@code switch} over it keeps compiling. Later versions may add reasons here. Compare
 * them with {@link io.github.csihealth.model.VolumeHealthCondition#reason}.
 */
public final class MountReasons {

  /**
   * A bind-mounted file was replaced or deleted, and the mount keeps its old content. The status is
   * {@code Degraded}.
   */
  public static final String SOURCE_REPLACED = "MountSourceReplaced";

  private static final ImmutableSet<String> ALL =
      ImmutableSet.copyOf(
          Stream.concat(
                  Stream.of(MountFault.values()).map(MountFault::reason),
                  Stream.of(SOURCE_REPLACED))
              .toList());

  private MountReasons() {}

  /** Returns every reason that the mount checks report, including those of {@link MountFault}. */
  public static Set<String> all() {
    return ALL;
  }
}
