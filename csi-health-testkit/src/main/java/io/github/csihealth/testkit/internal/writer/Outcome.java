package io.github.csihealth.testkit.internal.writer;

import com.google.common.base.Ascii;
import io.github.csihealth.model.Health;
import io.github.csihealth.model.HealthCondition;
import io.github.csihealth.model.HealthPatch;
import java.util.List;
import java.util.Optional;

/**
 * The result of passing one report to a patch function, and of sending its patch.
 *
 * @param health the health that is stored afterwards
 * @param otherChanges a description of each change to the rest of the object
 * @param patch the last patch that the writer returned, if any
 * @param rejection the API server's error for that patch, if any
 * @param isRetry whether the API server had rejected an earlier patch after a concurrent write
 * @param hasChangedObject whether the object has a new resource version
 * @param advice the likely mistake in the request, as a sentence with a leading space, or an empty
 *     string if none is evident
 */
public record Outcome<C extends HealthCondition<C>>(
    Health<C> health,
    List<String> otherChanges,
    Optional<HealthPatch> patch,
    Optional<String> rejection,
    boolean isRetry,
    boolean hasChangedObject,
    String advice) {

  private static final int MAX_PATCH_LENGTH = 2000;

  /** Returns the patch for a failure message, on new lines. */
  public String describePatch() {
    if (patch.isEmpty()) {
      return "\n  patch:  none";
    }
    return "\n  path:   %s\n  patch:  %s"
        .formatted(patch.get().path(), Ascii.truncate(patch.get().body(), MAX_PATCH_LENGTH, "..."));
  }
}
