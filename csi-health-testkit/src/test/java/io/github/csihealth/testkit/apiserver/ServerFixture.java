package io.github.csihealth.testkit.apiserver;

import org.junit.jupiter.api.AutoClose;

/** Gives each test an empty server, and a client for it. */
public abstract class ServerFixture {
  @AutoClose public final InMemoryApiServer server = InMemoryApiServer.start();
  public final Rest rest = new Rest(server);
}
