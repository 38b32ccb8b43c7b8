package io.github.csihealth.reconcile.internal.queue;

import java.util.function.Consumer;

/** An HTTP request, and what to do with its response. */
public record Request(String method, String path, String body, Consumer<Response> onResponse) {}
