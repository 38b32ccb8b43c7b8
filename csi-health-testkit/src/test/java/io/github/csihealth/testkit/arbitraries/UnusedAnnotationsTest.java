package io.github.csihealth.testkit.arbitraries;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.testkit.cluster.TestCluster;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.util.List;
import java.util.Map;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.ForAll;
import net.jqwik.api.Group;
import net.jqwik.api.Property;
import net.jqwik.api.PropertyDefaults;
import net.jqwik.api.Provide;
import net.jqwik.api.constraints.Size;
import net.jqwik.api.constraints.WithNull;
import net.jqwik.api.domains.Domain;
import net.jqwik.api.domains.DomainContext;
import net.jqwik.api.domains.DomainContextBase;
import net.jqwik.api.lifecycle.AddLifecycleHook;
import net.jqwik.api.lifecycle.AroundPropertyHook;
import net.jqwik.api.lifecycle.PropertyExecutionResult;
import net.jqwik.api.lifecycle.PropertyExecutor;
import net.jqwik.api.lifecycle.PropertyLifecycleContext;

/** A property fails if {@link Invalid} or {@link WithFailedChecks} cannot apply, and only then. */
@PropertyDefaults(tries = 10)
class UnusedAnnotationsTest {

  /** The property passes if jqwik fails it with this text. */
  @Retention(RetentionPolicy.RUNTIME)
  @AddLifecycleHook(ExpectRejection.class)
  @interface IsRejected {
    String value();
  }

  static class ExpectRejection implements AroundPropertyHook {
    @Override
    public PropertyExecutionResult aroundProperty(
        PropertyLifecycleContext context, PropertyExecutor property) {
      PropertyExecutionResult result = property.execute();
      assertThat(result.throwable()).as("the failure").isPresent();
      assertThat(result.throwable().orElseThrow())
          .isInstanceOf(IllegalArgumentException.class)
          .hasMessageContaining(context.findAnnotation(IsRejected.class).orElseThrow().value());
      return result.mapToSuccessful();
    }
  }

  static class OwnDomain extends DomainContextBase {
    @Provide
    Arbitrary<VolumeHealthReport> reports() {
      return Arbitraries.of(VolumeHealthReport.HEALTHY);
    }
  }

  @Provide
  Arbitrary<VolumeHealthReport> reports() {
    return HealthArbitraries.volumeReports();
  }

  @Provide
  Arbitrary<List<VolumeHealthReport>> series() {
    return HealthArbitraries.volumeReportSeries();
  }

  @Provide
  Arbitrary<List<String>> problems(@ForAll @Invalid VolumeHealthReport report) {
    return Arbitraries.just(report.problems());
  }

  @Property
  @IsRejected("@Invalid has no effect on this List")
  void invalidOnACollection(@ForAll @Invalid List<VolumeHealthReport> reports) {}

  @Property
  @IsRejected("@Invalid has no effect on this VolumeHealthReport[]")
  void invalidOnAnArray(@ForAll @Invalid VolumeHealthReport[] reports) {}

  @Property
  @IsRejected("@Invalid has no effect on this TestCluster")
  void invalidOnAnotherType(@ForAll @Invalid TestCluster cluster) {}

  @Property
  @IsRejected("@Invalid has no effect on this VolumeHealthReport")
  void invalidOnProvidedValues(@ForAll("reports") @Invalid VolumeHealthReport report) {}

  @Property
  @IsRejected("@Invalid has no effect on a parameter of invalidInsideProvidedValues")
  void invalidInsideProvidedValues(
      @ForAll @Invalid VolumeHealthReport applies,
      @ForAll("series") List<@Invalid VolumeHealthReport> reports) {}

  @Property
  @Domain(OwnDomain.class)
  @IsRejected("@Invalid has no effect on a parameter")
  void invalidUnderADomain(@ForAll @Invalid VolumeHealthReport report) {}

  @Property
  @Domain(OwnDomain.class)
  @Domain(DomainContext.Global.class)
  @IsRejected("@Invalid has no effect on this VolumeHealthReport")
  void invalidWhereAnotherProviderWins(@ForAll @Invalid VolumeHealthReport report) {}

  @Property
  @IsRejected("applies to reports and updates, not to List")
  void failedChecksOnACollection(@ForAll @WithFailedChecks List<VolumeHealthReport> reports) {}

  @Property
  @IsRejected("@WithFailedChecks has no effect on a parameter")
  void failedChecksInsideProvidedValues(
      @ForAll("series") List<@WithFailedChecks VolumeHealthReport> reports) {}

  @Property
  @Domain(OwnDomain.class)
  @IsRejected("also add @Domain(DomainContext.Global.class)")
  void failedChecksUnderADomain(@ForAll @WithFailedChecks VolumeHealthReport report) {}

  @Group
  class OnAProvideMethod {
    @Provide
    @Invalid
    Arbitrary<VolumeHealthStatus> statuses() {
      return HealthArbitraries.volumeStatuses();
    }

    @Property(tries = 10)
    @IsRejected("@Invalid has no effect on the @Provide method statuses")
    void invalidOnTheMethod(@ForAll("statuses") VolumeHealthStatus status) {}
  }

  @Property(tries = 100, seed = "1")
  @Domain(OwnDomain.class)
  @Domain(DomainContext.Global.class)
  void bothApplyTogetherWithTheGlobalDomain(
      @ForAll @WithFailedChecks VolumeHealthReport report,
      @ForAll @Invalid VolumeHealthStatus status) {
    Distributions.requirePercent(20, "unknown", report.isUnknown());
  }

  @Property
  void invalidAppliesBesideOtherAnnotationsAndInsideOtherTypes(
      @ForAll @WithFailedChecks @Invalid VolumeHealthReport report,
      @ForAll @WithNull @Invalid VolumeHealthReport nullable,
      @ForAll @Invalid HealthArbitraries.VolumeUpdate qualified,
      @ForAll @Size(1) Map<Integer, @Invalid VolumeHealthReport> map,
      @ForAll("problems") List<String> problems) {
    assertThat(List.of(report, qualified.report())).noneMatch(each -> each.problems().isEmpty());
    assertThat(map.values()).noneMatch(each -> each.problems().isEmpty());
    assertThat(problems).isNotEmpty();
  }
}
