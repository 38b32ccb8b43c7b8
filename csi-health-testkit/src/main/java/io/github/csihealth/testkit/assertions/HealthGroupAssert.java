package io.github.csihealth.testkit.assertions;

import io.github.csihealth.model.HealthCondition;
import java.util.Map;
import java.util.function.Function;
import org.assertj.core.api.AbstractObjectAssert;

/**
 * Assertions on the volumes of a pod or a list response, or on the drivers of a CSINode.
 *
 * @param <A> the type of the object under test
 * @param <S> the type of a condition's status
 * @param <C> the type of the conditions
 */
public final class HealthGroupAssert<A, S, C extends HealthCondition<C>>
    extends AbstractObjectAssert<HealthGroupAssert<A, S, C>, A> {

  private final Function<A, ObservedGroup<C>> reader;
  private final Function<C, S> statusOf;

  HealthGroupAssert(A actual, Function<A, ObservedGroup<C>> reader, Function<C, S> statusOf) {
    super(actual, HealthGroupAssert.class);
    this.reader = reader;
    this.statusOf = statusOf;
    info.useRepresentation(new HealthRepresentation(info.representation()));
  }

  /**
   * Verifies that each volume or driver {@linkplain HealthAssert#isHealthy is healthy}. A list
   * response with a next token fails, because it is incomplete. For a pod, this checks only the pod
   * itself, and neither its PVCs nor the CSINode of its node.
   */
  public HealthGroupAssert<A, S, C> isHealthy() {
    ObservedGroup<C> group = group();
    if (!group.isHealthy()) {
      throw failure(
          "Expecting %s to be healthy, but found%n%s", actual.getClass().getSimpleName(), group);
    }
    return this;
  }

  /**
   * Verifies that a volume or driver exists, and returns assertions on its health.
   *
   * @param name the name of a pod's volume, a volume ID in a list response, or the name of a driver
   *     in a CSINode
   */
  public HealthAssert<A, S, C> healthOf(String name) {
    Map<String, Observed<C>> members = group().members();
    Observed<C> member = members.get(name);
    if (member == null) {
      throw failure("Expecting \"%s\" to be one of %s", name, members.keySet());
    }
    return new HealthAssert<A, S, C>(actual, _ -> member, statusOf)
        .as("%s", (descriptionText() + " " + name).strip());
  }

  private ObservedGroup<C> group() {
    isNotNull();
    return reader.apply(actual);
  }
}
