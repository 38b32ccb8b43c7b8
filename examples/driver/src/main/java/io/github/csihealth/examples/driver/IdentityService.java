package io.github.csihealth.examples.driver;

import io.github.csihealth.examples.driver.csi.GetPluginCapabilitiesRequest;
import io.github.csihealth.examples.driver.csi.GetPluginCapabilitiesResponse;
import io.github.csihealth.examples.driver.csi.GetPluginInfoRequest;
import io.github.csihealth.examples.driver.csi.GetPluginInfoResponse;
import io.github.csihealth.examples.driver.csi.IdentityGrpc;
import io.github.csihealth.examples.driver.csi.PluginCapability;
import io.github.csihealth.examples.driver.csi.PluginCapability.Service;
import io.github.csihealth.examples.driver.csi.ProbeRequest;
import io.github.csihealth.examples.driver.csi.ProbeResponse;
import io.grpc.stub.StreamObserver;

/** The CSI Identity service: reports the driver's name, version, capabilities and readiness. */
final class IdentityService extends IdentityGrpc.IdentityImplBase {

  @Override
  public void getPluginInfo(
      GetPluginInfoRequest request, StreamObserver<GetPluginInfoResponse> observer) {
    Responses.respond(
        observer,
        () ->
            GetPluginInfoResponse.newBuilder()
                .setName("folders.example.com")
                .setVendorVersion("1.0.0")
                .build());
  }

  @Override
  public void getPluginCapabilities(
      GetPluginCapabilitiesRequest request,
      StreamObserver<GetPluginCapabilitiesResponse> observer) {
    Responses.respond(
        observer,
        () ->
            GetPluginCapabilitiesResponse.newBuilder()
                .addCapabilities(
                    PluginCapability.newBuilder()
                        .setService(Service.newBuilder().setType(Service.Type.CONTROLLER_SERVICE)))
                .build());
  }

  @Override
  public void probe(ProbeRequest request, StreamObserver<ProbeResponse> observer) {
    Responses.respond(observer, ProbeResponse::getDefaultInstance);
  }
}
