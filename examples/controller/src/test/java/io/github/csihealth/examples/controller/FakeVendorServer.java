package io.github.csihealth.examples.controller;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;

/** A vendor's REST API whose inventory and lookups a test sets separately. */
final class FakeVendorServer implements AutoCloseable {
  /** The state that the lookup of each volume returns. Any other lookup gets a 404. */
  final Map<String, String> states = new ConcurrentHashMap<>();

  /** The IDs that were looked up. */
  final List<String> lookups = new CopyOnWriteArrayList<>();

  volatile String inventory = "[{'id': 'listed', 'state': 'online'}]";

  private final HttpServer server;

  FakeVendorServer() throws IOException {
    server = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
    server.createContext("/", this::respond);
    server.start();
  }

  VendorApi api() throws IOException {
    return new VendorApi(
        URI.create("http://127.0.0.1:" + server.getAddress().getPort() + "/").toURL());
  }

  private void respond(HttpExchange exchange) throws IOException {
    String query = exchange.getRequestURI().getQuery();
    if (query == null) {
      send(exchange, 200, inventory);
      return;
    }
    String id = query.substring("id=".length());
    lookups.add(id);
    String state = states.get(id);
    if (state == null) {
      send(exchange, 404, "no such page");
    } else {
      send(exchange, 200, "[{'id': '%s', 'state': '%s'}]".formatted(id, state));
    }
  }

  private static void send(HttpExchange exchange, int code, String body) throws IOException {
    exchange.sendResponseHeaders(code, 0);
    exchange.getResponseBody().write(body.replace('\'', '"').getBytes(UTF_8));
    exchange.close();
  }

  @Override
  public void close() {
    server.stop(0);
  }
}
