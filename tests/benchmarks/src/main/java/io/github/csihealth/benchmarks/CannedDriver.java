package io.github.csihealth.benchmarks;

import io.github.csihealth.csi.v1.ControllerGetCapabilitiesResponse;
import io.github.csihealth.csi.v1.ControllerGetVolumeHealthRequest;
import io.github.csihealth.csi.v1.ControllerGetVolumeHealthResponse;
import io.github.csihealth.csi.v1.ControllerGrpc;
import io.github.csihealth.csi.v1.ControllerListVolumeHealthRequest;
import io.github.csihealth.csi.v1.ControllerListVolumeHealthResponse;
import io.github.csihealth.csi.v1.ControllerServiceCapability.RPC;
import io.github.csihealth.csi.v1.VolumeHealth;
import io.github.csihealth.csi.v1.VolumeHealth.VolumeHealthEntry;
import io.github.csihealth.csi.v1.VolumeHealthErrorType;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.io.ByteArrayInputStream;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * A channel that answers from recorded bytes at once. What is measured with it is the work of the
 * client: to parse the answers and to see what changed.
 */
final class CannedDriver extends Channel {

  private static final int PAGE_SIZE = 1000;

  private final boolean lists;
  private final List<byte[]> pages = new ArrayList<>();

  private CannedDriver(boolean lists) {
    this.lists = lists;
  }

  /** A driver that lists this number of unhealthy volumes. */
  static CannedDriver listing(int volumes, boolean shuffled) {
    var driver = new CannedDriver(true);
    List<String> ids = new ArrayList<>(volumeIds(volumes));
    if (shuffled) {
      Collections.shuffle(ids, new Random(1));
    }
    for (int from = 0; from < volumes; from += PAGE_SIZE) {
      int to = Math.min(volumes, from + PAGE_SIZE);
      var page = ControllerListVolumeHealthResponse.newBuilder();
      ids.subList(from, to).forEach(id -> page.addEntries(unhealthy(id)));
      page.setNextToken(to == volumes ? "" : Integer.toString(driver.pages.size() + 1));
      driver.pages.add(page.build().toByteArray());
    }
    return driver;
  }

  /** A driver that can only be asked for one volume at a time. All its volumes are healthy. */
  static CannedDriver answering() {
    return new CannedDriver(false);
  }

  static List<String> volumeIds(int volumes) {
    var random = new SplittableRandom(1);
    return IntStream.range(0, volumes)
        .mapToObj(i -> "pvc-" + new UUID(random.nextLong(), random.nextLong()))
        .toList();
  }

  private static VolumeHealth unhealthy(String id) {
    return VolumeHealth.newBuilder()
        .setVolumeId(id)
        .addHealthStatuses(
            VolumeHealthEntry.newBuilder()
                .setStatus(VolumeHealthErrorType.DEGRADED)
                .setReason("ReplicaDown")
                .setMessage("1 of 3 replicas is down"))
        .build();
  }

  /** The bytes of all pages, as the driver sends them. */
  List<byte[]> pages() {
    return pages;
  }

  private byte[] answer(@Nullable Object request) {
    if (request instanceof ControllerListVolumeHealthRequest list) {
      String token = list.getStartingToken();
      return pages.get(token.isEmpty() ? 0 : Integer.parseInt(token));
    }
    if (request instanceof ControllerGetVolumeHealthRequest get) {
      var health = VolumeHealth.newBuilder().setVolumeId(get.getVolumeId());
      return ControllerGetVolumeHealthResponse.newBuilder()
          .setVolumeHealth(health)
          .build()
          .toByteArray();
    }
    var capabilities = ControllerGetCapabilitiesResponse.newBuilder();
    capabilities.addCapabilitiesBuilder().getRpcBuilder().setType(RPC.Type.GET_VOLUME_HEALTH);
    if (lists) {
      capabilities.addCapabilitiesBuilder().getRpcBuilder().setType(RPC.Type.LIST_VOLUME_HEALTH);
    }
    return capabilities.build().toByteArray();
  }

  @Override
  public <Q, A> ClientCall<Q, A> newCall(MethodDescriptor<Q, A> method, CallOptions options) {
    return new ClientCall<>() {
      private @Nullable Listener<A> listener;
      private @Nullable Q request;

      @Override
      public void start(Listener<A> listener, Metadata headers) {
        this.listener = listener;
      }

      @Override
      public void sendMessage(Q message) {
        request = message;
      }

      @Override
      public void halfClose() {
        if (listener != null) {
          listener.onMessage(method.parseResponse(new ByteArrayInputStream(answer(request))));
          listener.onClose(Status.OK, new Metadata());
        }
      }

      @Override
      public void request(int messages) {}

      @Override
      public void cancel(@Nullable String message, @Nullable Throwable cause) {}
    };
  }

  @Override
  public String authority() {
    return ControllerGrpc.SERVICE_NAME;
  }
}
