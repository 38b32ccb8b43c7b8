/** What the driver of the README, and a controller, need on the module path. */
module example {
  requires com.google.protobuf;
  requires io.github.csihealth.csi;
  requires io.github.csihealth.reconcile;
  requires io.github.csihealth.runtime;
  requires io.grpc;
  requires io.grpc.stub;
}
