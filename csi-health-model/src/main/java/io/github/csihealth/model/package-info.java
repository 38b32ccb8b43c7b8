/**
 * The health that Kubernetes stores for volumes and storage backends, as immutable values.
 *
 * <p>A driver <em>reports</em> conditions ({@link io.github.csihealth.model.VolumeHealthReport}),
 * and the API server <em>stores</em> them with the time of the last transition ({@link
 * io.github.csihealth.model.VolumeHealthStatus}). {@link io.github.csihealth.model.Claim}, {@link
 * io.github.csihealth.model.Pod} and {@link io.github.csihealth.model.CsiNode} read the objects
 * that hold stored health:
 *
 * <pre>{@code
 * Claim claim = Claim.parse(json);
 * claim.health().conditions().forEach(System.out::println);
 * }</pre>
 *
 * <p>The shapes of Kubernetes v1.37 and v1.38 are both read, and {@link
 * io.github.csihealth.model.HealthPatch} writes either. Conditions, statuses and reports round-trip
 * through a default mapper of Jackson 2 or 3.
 *
 * <p>Later versions may add constants to enums and components to records. So write a {@code
 * default} in each {@code switch} over an enum. Record patterns are not supported.
 */
@NullMarked
package io.github.csihealth.model;

import org.jspecify.annotations.NullMarked;
