/** The messages and gRPC stubs generated from the CSI specification's {@code csi.proto}. */
package io.github.csihealth.csi.v1;
