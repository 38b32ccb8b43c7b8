package io.github.csihealth.testkit.internal.writer;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Predicate;

/**
 * A pod or a CSINode, apart from the health under test. It has one trait of each feature.
 *
 * @param features the possible traits of each feature, the most ordinary first
 * @param traits the chosen trait of each feature
 */
public record Situation(List<List<Trait>> features, List<Trait> traits) {

  /** Returns the situation with the most ordinary trait of each feature. */
  public static Situation plain(List<List<Trait>> features) {
    return new Situation(features, features.stream().map(traits -> traits.get(0)).toList());
  }

  /** Returns this situation, and each that differs from it in one feature. */
  public List<Situation> withEachTrait() {
    var situations = new ArrayList<>(List.of(this));
    for (int feature = 0; feature < features.size(); feature++) {
      situations.addAll(variantsOf(feature));
    }
    return situations;
  }

  /** Returns the situations that differ from this one in two features. */
  public List<Situation> withEachPairOfTraits() {
    var situations = new ArrayList<Situation>();
    for (int first = 0; first < features.size(); first++) {
      for (Situation variant : variantsOf(first)) {
        for (int second = 0; second < first; second++) {
          situations.addAll(variant.variantsOf(second));
        }
      }
    }
    return situations;
  }

  public Situation withRandomTraits(SplittableRandom random) {
    return new Situation(
        features, features.stream().map(all -> all.get(random.nextInt(all.size()))).toList());
  }

  /** Returns the situation without the unusual traits that a failure does not depend on. */
  public Situation shrink(Predicate<Situation> fails) {
    Situation smallest = this;
    for (int feature = 0; feature < features.size(); feature++) {
      Situation simpler = smallest.with(feature, features.get(feature).get(0));
      if (fails.test(simpler)) {
        smallest = simpler;
      }
    }
    return smallest;
  }

  /** Returns the descriptions of the traits that are not the most ordinary ones. */
  public List<String> unusualTraits() {
    List<Trait> ordinary = plain(features).traits();
    return traits.stream()
        .filter(each -> !ordinary.contains(each))
        .map(Trait::description)
        .toList();
  }

  void applyTo(ObjectNode object) {
    traits.forEach(trait -> trait.edit().accept(object));
  }

  private List<Situation> variantsOf(int feature) {
    return features.get(feature).stream()
        .filter(trait -> !trait.equals(traits.get(feature)))
        .map(trait -> with(feature, trait))
        .toList();
  }

  private Situation with(int feature, Trait trait) {
    var changed = new ArrayList<>(traits);
    changed.set(feature, trait);
    return new Situation(features, List.copyOf(changed));
  }
}
