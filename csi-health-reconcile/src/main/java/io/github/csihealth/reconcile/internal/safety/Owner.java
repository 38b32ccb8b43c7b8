package io.github.csihealth.reconcile.internal.safety;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.collect.Iterables;

/** The owner that controls an object, or else its first. Both parts are empty if there is none. */
public record Owner(String kind, String uid) {
  public static Owner of(JsonNode object) {
    JsonNode owners = object.at("/metadata/ownerReferences");
    JsonNode owner =
        Iterables.tryFind(owners, each -> each.path("controller").asBoolean()).or(owners.path(0));
    return new Owner(owner.path("kind").asText(), owner.path("uid").asText());
  }
}
