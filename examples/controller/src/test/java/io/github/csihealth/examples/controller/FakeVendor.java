package io.github.csihealth.examples.controller;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** A file that stands in for the vendor's REST API. */
record FakeVendor(Path file) {

  /** Creates a file in this folder that lists only vol-1, as offline. */
  static FakeVendor withOfflineVolume(Path folder) throws IOException {
    String volumes = "[{\"id\": \"vol-1\", \"state\": \"offline\"}]";
    return new FakeVendor(Files.writeString(folder.resolve("volumes.json"), volumes));
  }

  VendorApi api() throws IOException {
    return new VendorApi(file.toUri().toURL());
  }
}
