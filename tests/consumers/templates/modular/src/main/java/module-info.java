/**
 * What the driver template, the mount checks, a controller and an operator need on the module path.
 */
module example {
  requires com.google.protobuf;
  requires io.github.csihealth.csi;
  requires io.github.csihealth.csi.mount;
  requires io.github.csihealth.csi.v1;
  requires io.github.csihealth.operator;
  requires io.github.csihealth.reconcile;
  requires io.github.csihealth.runtime;
  requires io.grpc;
  requires io.grpc.stub;
  requires io.netty.codec.http2;
  requires java.net.http;
}
