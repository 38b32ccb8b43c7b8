/** The health that Kubernetes stores for volumes and storage backends, as immutable values. */
module io.github.csihealth.model {
  requires static transitive org.jspecify;
  requires transitive com.fasterxml.jackson.databind;
  requires com.google.common;

  uses com.fasterxml.jackson.core.JsonFactory;

  exports io.github.csihealth.model;

  // For the mappers and other reflection-based tools of users.
  opens io.github.csihealth.model;
}
