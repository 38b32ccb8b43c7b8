package io.github.csihealth.csi;

import static java.util.Objects.requireNonNull;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Parser;
import csi.v1.Csi;
import csi.v1.Csi.ListVolumesResponse.Entry;
import io.github.csihealth.csi.v1.ControllerGetCapabilitiesRequest;
import io.github.csihealth.csi.v1.ControllerGetCapabilitiesResponse;
import io.github.csihealth.csi.v1.ControllerGetVolumeHealthRequest;
import io.github.csihealth.csi.v1.ControllerGetVolumeHealthResponse;
import io.github.csihealth.csi.v1.ControllerGetVolumeRequest;
import io.github.csihealth.csi.v1.ControllerGetVolumeResponse;
import io.github.csihealth.csi.v1.ControllerGrpc;
import io.github.csihealth.csi.v1.ControllerListVolumeHealthRequest;
import io.github.csihealth.csi.v1.ControllerListVolumeHealthResponse;
import io.github.csihealth.csi.v1.ControllerServiceCapability;
import io.github.csihealth.csi.v1.ListVolumesRequest;
import io.github.csihealth.csi.v1.ListVolumesResponse;
import io.github.csihealth.csi.v1.VolumeHealth;
import io.github.csihealth.csi.v1.VolumeHealth.VolumeHealthEntry;
import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.Status;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.inprocess.InProcessServerBuilder;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;

/** A driver that returns the responses that a test has scripted, on the calling thread. */
final class ScriptedDriver extends ControllerGrpc.ControllerImplBase implements AutoCloseable {

  static final int LIST = 17;
  static final int GET = 16;
  static final int OLD_CONDITION = 11;
  static final int OLD_LIST = 3;
  static final int OLD_GET = 12;

  /** The numbers of the capabilities, or the status with which the call for them fails. */
  Object capabilities = List.of(LIST, GET);

  /** The next responses to list calls: a page, or a status. The last one is repeated. */
  final Queue<Object> pages = new ArrayDeque<>();

  /** The response to Get for each volume: health, or a status. Without one, the call hangs. */
  final Map<String, Object> answers = new HashMap<>();

  final List<ControllerListVolumeHealthRequest> lists = new ArrayList<>();
  final List<String> gets = new ArrayList<>();

  /** The secrets that the last call for each volume had. */
  final Map<String, Map<String, String>> secrets = new HashMap<>();

  /** Receives the volume of each ControllerGetVolumeHealth call, before the driver responds. */
  Consumer<String> onGet = volume -> {};

  /** Runs in each ControllerListVolumeHealth call, before the driver responds. */
  Runnable onList = () -> {};

  /** The calls that hang. Another thread may complete them. */
  final Map<String, StreamObserver<ControllerGetVolumeHealthResponse>> hanging =
      new ConcurrentHashMap<>();

  /** Receives the volume of each call that hangs, once another thread can complete it. */
  Consumer<String> onHang = volume -> {};

  private final Server server;
  final ManagedChannel channel;

  ScriptedDriver() {
    String name = InProcessServerBuilder.generateName();
    try {
      server =
          InProcessServerBuilder.forName(name).directExecutor().addService(this).build().start();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    channel = InProcessChannelBuilder.forName(name).directExecutor().build();
  }

  @Override
  public void close() {
    channel.shutdownNow();
    server.shutdownNow();
  }

  static VolumeHealth health(String volume, VolumeHealthEntry... entries) {
    return VolumeHealth.newBuilder()
        .setVolumeId(volume)
        .addAllHealthStatuses(List.of(entries))
        .build();
  }

  static VolumeHealthEntry entry(int status, String reason, String message) {
    return VolumeHealthEntry.newBuilder()
        .setStatusValue(status)
        .setReason(reason)
        .setMessage(message)
        .build();
  }

  static VolumeHealth degraded(String volume, String reason) {
    return health(volume, entry(1, reason, ""));
  }

  static ControllerListVolumeHealthResponse page(String nextToken, VolumeHealth... entries) {
    return ControllerListVolumeHealthResponse.newBuilder()
        .setNextToken(nextToken)
        .addAllEntries(List.of(entries))
        .build();
  }

  /** A volume in a list from before CSI v1.13. Without a message it is healthy. */
  static Entry volume(String id, String abnormal) {
    return volume(id).toBuilder()
        .setStatus(
            Csi.ListVolumesResponse.VolumeStatus.newBuilder()
                .setVolumeCondition(
                    Csi.VolumeCondition.newBuilder()
                        .setAbnormal(!abnormal.isEmpty())
                        .setMessage(abnormal)))
        .build();
  }

  /** A volume in a list from before CSI v1.13, without a volume condition. */
  static Entry volume(String id) {
    return Entry.newBuilder().setVolume(Csi.Volume.newBuilder().setVolumeId(id)).build();
  }

  static ListVolumesResponse oldPage(String nextToken, Entry... entries) {
    return parse(
        ListVolumesResponse.parser(),
        Csi.ListVolumesResponse.newBuilder()
            .setNextToken(nextToken)
            .addAllEntries(List.of(entries))
            .build()
            .toByteString());
  }

  /** Converts a list entry to a ControllerGetVolume response, which has the same wire format. */
  static ControllerGetVolumeResponse oldAnswer(Entry volume) {
    return parse(ControllerGetVolumeResponse.parser(), volume.toByteString());
  }

  static <T> T parse(Parser<T> parser, ByteString message) {
    try {
      return parser.parseFrom(message);
    } catch (InvalidProtocolBufferException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** The driver lists these pages from now on. */
  void lists(Object... next) {
    pages.clear();
    pages.addAll(List.of(next));
  }

  List<String> tokens() {
    return lists.stream().map(ControllerListVolumeHealthRequest::getStartingToken).toList();
  }

  List<Integer> pageSizes() {
    return lists.stream().map(ControllerListVolumeHealthRequest::getMaxEntries).toList();
  }

  @Override
  public void controllerGetCapabilities(
      ControllerGetCapabilitiesRequest request,
      StreamObserver<ControllerGetCapabilitiesResponse> observer) {
    if (capabilities instanceof List<?> types) {
      var response = ControllerGetCapabilitiesResponse.newBuilder();
      for (Object type : types) {
        response.addCapabilities(
            ControllerServiceCapability.newBuilder()
                .setRpc(ControllerServiceCapability.RPC.newBuilder().setTypeValue((int) type)));
      }
      answer(response.build(), observer);
    } else {
      answer(capabilities, observer);
    }
  }

  @Override
  public void controllerListVolumeHealth(
      ControllerListVolumeHealthRequest request,
      StreamObserver<ControllerListVolumeHealthResponse> observer) {
    lists.add(request);
    onList.run();
    answer(pages.size() > 1 ? pages.remove() : pages.element(), observer);
  }

  @Override
  public void listVolumes(
      ListVolumesRequest request, StreamObserver<ListVolumesResponse> observer) {
    lists.add(
        ControllerListVolumeHealthRequest.newBuilder()
            .setMaxEntries(request.getMaxEntries())
            .setStartingToken(request.getStartingToken())
            .build());
    answer(pages.size() > 1 ? pages.remove() : pages.element(), observer);
  }

  @Override
  public void controllerGetVolume(
      ControllerGetVolumeRequest request, StreamObserver<ControllerGetVolumeResponse> observer) {
    gets.add(request.getVolumeId());
    answer(requireNonNull(answers.get(request.getVolumeId())), observer);
  }

  @Override
  public void controllerGetVolumeHealth(
      ControllerGetVolumeHealthRequest request,
      StreamObserver<ControllerGetVolumeHealthResponse> observer) {
    String volume = request.getVolumeId();
    gets.add(volume);
    secrets.put(volume, request.getSecretsMap());
    onGet.accept(volume);
    Object answer = answers.get(volume);
    if (answer == null) {
      hanging.put(volume, observer);
      onHang.accept(volume);
    } else {
      answer(answer instanceof VolumeHealth health ? response(health) : answer, observer);
    }
  }

  static ControllerGetVolumeHealthResponse response(VolumeHealth health) {
    return ControllerGetVolumeHealthResponse.newBuilder().setVolumeHealth(health).build();
  }

  @SuppressWarnings("unchecked")
  static <T> void answer(Object answer, StreamObserver<T> observer) {
    if (answer instanceof Status status) {
      observer.onError(status.asRuntimeException());
    } else {
      observer.onNext((T) answer);
      observer.onCompleted();
    }
  }
}
