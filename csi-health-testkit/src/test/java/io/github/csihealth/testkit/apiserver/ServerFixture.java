package io.github.csihealth.testkit.apiserver;

import org.junit.jupiter.api.AutoClose;

/** Gives each test an empty server, and a client for it. */
abstract class ServerFixture {
  @AutoClose final InMemoryApiServer server = InMemoryApiServer.start();
  final Rest rest = new Rest(server);
}
