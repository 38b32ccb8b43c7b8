package io.github.csihealth.runtime.internal.client;

/**
 * The identity of a deleted object.
 *
 * @param namespace empty for a cluster-scoped object
 */
public record ObjectId(String namespace, String name, String uid) {}
