package io.github.csihealth.csi;

import static io.github.csihealth.csi.CsiMessages.endCall;
import static io.github.csihealth.csi.CsiMessages.response;
import static java.util.Objects.requireNonNull;

import csi.v1.Csi;
import io.github.csihealth.csi.driver.DriverServer;
import io.github.csihealth.csi.v1.ControllerGetCapabilitiesRequest;
import io.github.csihealth.csi.v1.ControllerGetCapabilitiesResponse;
import io.github.csihealth.csi.v1.ControllerGetVolumeHealthRequest;
import io.github.csihealth.csi.v1.ControllerGetVolumeHealthResponse;
import io.github.csihealth.csi.v1.ControllerGetVolumeRequest;
import io.github.csihealth.csi.v1.ControllerGetVolumeResponse;
import io.github.csihealth.csi.v1.ControllerGrpc;
import io.github.csihealth.csi.v1.ControllerListVolumeHealthRequest;
import io.github.csihealth.csi.v1.ControllerListVolumeHealthResponse;
import io.github.csihealth.csi.v1.ControllerServiceCapability.RPC;
import io.github.csihealth.csi.v1.ListVolumesRequest;
import io.github.csihealth.csi.v1.ListVolumesResponse;
import io.github.csihealth.csi.v1.VolumeHealth;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * A controller plugin that returns the responses that a test has scripted, on the calling thread.
 * Wherever a test scripts a response, it can pass a {@link Status} instead, with which the call
 * fails. ControllerGetVolumeHealth hangs for a volume without a response. At first, the plugin
 * offers {@link #LIST} and {@link #GET}.
 */
final class FakeControllerPlugin extends ControllerGrpc.ControllerImplBase
    implements AutoCloseable {
  static final int LIST = RPC.Type.LIST_VOLUME_HEALTH_VALUE;
  static final int GET = RPC.Type.GET_VOLUME_HEALTH_VALUE;
  static final int LEGACY_CONDITION =
      Csi.ControllerServiceCapability.RPC.Type.VOLUME_CONDITION_VALUE;
  static final int LEGACY_LIST = RPC.Type.LIST_VOLUMES_VALUE;
  static final int LEGACY_GET = RPC.Type.GET_VOLUME_VALUE;

  /** The request for each page so far. Those of ListVolumes are converted to this type. */
  final List<ControllerListVolumeHealthRequest> listRequests = new ArrayList<>();

  /** The volume of each per-volume call so far. */
  final List<String> gets = new ArrayList<>();

  /** The secrets that the last call for each volume had. */
  final Map<String, Map<String, String>> secrets = new HashMap<>();

  /** The calls that hang, by volume. Another thread may complete them. */
  final Map<String, StreamObserver<ControllerGetVolumeHealthResponse>> hanging =
      new ConcurrentHashMap<>();

  private final DriverServer server = DriverServer.onCallingThread(this);
  final ManagedChannel channel = server.channel;

  private Object capabilities;
  private final Queue<Object> pages = new ArrayDeque<>();
  private final Map<String, Object> getResponses = new HashMap<>();
  private Consumer<String> onGet = volume -> {};
  private Consumer<String> onHang = volume -> {};
  private Runnable onList = () -> {};

  FakeControllerPlugin() {
    offer(LIST, GET);
  }

  @Override
  public void close() {
    server.close();
  }

  /** Advertises only these capabilities from now on. */
  void offer(int... types) {
    var response = ControllerGetCapabilitiesResponse.newBuilder();
    for (int type : types) {
      response.addCapabilitiesBuilder().getRpcBuilder().setTypeValue(type);
    }
    capabilities = response.build();
  }

  void failGetCapabilities(Status status) {
    capabilities = status;
  }

  /** Sets the responses to the next requests for a page. The last response is repeated. */
  void scriptPages(Object... responses) {
    pages.clear();
    pages.addAll(List.of(responses));
  }

  /**
   * Sets the response to all further calls for a volume, as a whole message or as its {@link
   * VolumeHealth}. Without a response, ControllerGetVolumeHealth hangs.
   */
  void scriptGet(String volume, Object response) {
    getResponses.put(volume, response);
  }

  void scriptGets(List<String> volumes, Function<String, Object> responseFor) {
    volumes.forEach(volume -> scriptGet(volume, responseFor.apply(volume)));
  }

  /** Passes the volume of each ControllerGetVolumeHealth call to a hook, before the response. */
  void onGet(Consumer<String> hook) {
    onGet = hook;
  }

  /** Passes the volume of each call to a hook, once the call is in {@link #hanging}. */
  void onHang(Consumer<String> hook) {
    onHang = hook;
  }

  /** Runs a hook in each ControllerListVolumeHealth call, before the response. */
  void onList(Runnable hook) {
    onList = hook;
  }

  List<String> tokens() {
    return listRequests.stream().map(ControllerListVolumeHealthRequest::getStartingToken).toList();
  }

  List<Integer> pageSizes() {
    return listRequests.stream().map(ControllerListVolumeHealthRequest::getMaxEntries).toList();
  }

  @Override
  public void controllerGetCapabilities(
      ControllerGetCapabilitiesRequest request,
      StreamObserver<ControllerGetCapabilitiesResponse> observer) {
    endCall(capabilities, observer);
  }

  @Override
  public void controllerListVolumeHealth(
      ControllerListVolumeHealthRequest request,
      StreamObserver<ControllerListVolumeHealthResponse> observer) {
    listRequests.add(request);
    onList.run();
    endCall(takeNextPage(), observer);
  }

  @Override
  public void listVolumes(
      ListVolumesRequest request, StreamObserver<ListVolumesResponse> observer) {
    listRequests.add(
        ControllerListVolumeHealthRequest.newBuilder()
            .setMaxEntries(request.getMaxEntries())
            .setStartingToken(request.getStartingToken())
            .build());
    endCall(takeNextPage(), observer);
  }

  @Override
  public void controllerGetVolume(
      ControllerGetVolumeRequest request, StreamObserver<ControllerGetVolumeResponse> observer) {
    gets.add(request.getVolumeId());
    endCall(requireNonNull(getResponses.get(request.getVolumeId())), observer);
  }

  @Override
  public void controllerGetVolumeHealth(
      ControllerGetVolumeHealthRequest request,
      StreamObserver<ControllerGetVolumeHealthResponse> observer) {
    String volume = request.getVolumeId();
    gets.add(volume);
    secrets.put(volume, request.getSecretsMap());
    onGet.accept(volume);
    Object scripted = getResponses.get(volume);
    if (scripted == null) {
      hanging.put(volume, observer);
      onHang.accept(volume);
    } else {
      endCall(scripted instanceof VolumeHealth health ? response(health) : scripted, observer);
    }
  }

  private Object takeNextPage() {
    return pages.size() > 1 ? pages.remove() : pages.element();
  }
}
