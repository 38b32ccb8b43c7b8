/** What the driver template, and a controller, need on the module path. */
module example {
  requires com.google.protobuf;
  requires io.github.csihealth.csi;
  requires io.github.csihealth.reconcile;
  requires io.github.csihealth.runtime;
  requires io.grpc;
  requires io.grpc.stub;
  requires io.netty.codec.http2;
}
