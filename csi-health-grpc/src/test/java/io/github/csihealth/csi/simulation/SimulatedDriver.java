package io.github.csihealth.csi.simulation;

import static com.google.common.base.Verify.verify;
import static io.grpc.Status.Code.DEADLINE_EXCEEDED;
import static io.grpc.Status.Code.OK;

import io.github.csihealth.csi.HealthMapping;
import io.github.csihealth.csi.HealthPoller;
import io.github.csihealth.csi.internal.poll.Options;
import io.github.csihealth.csi.v1.ControllerGetVolumeHealthRequest;
import io.github.csihealth.csi.v1.ControllerGetVolumeHealthResponse;
import io.github.csihealth.csi.v1.ControllerGetVolumeRequest;
import io.github.csihealth.csi.v1.ControllerGetVolumeResponse;
import io.github.csihealth.csi.v1.ControllerListVolumeHealthResponse;
import io.github.csihealth.csi.v1.ListVolumesResponse;
import io.github.csihealth.csi.v1.NodeGetCapabilitiesResponse;
import io.github.csihealth.csi.v1.NodeGetVolumeHealthRequest;
import io.github.csihealth.csi.v1.NodeGetVolumeHealthResponse;
import io.github.csihealth.csi.v1.NodeServiceCapability;
import io.github.csihealth.csi.v1.VolumeHealth;
import io.github.csihealth.csi.v1.VolumeHealthErrorType;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status.Code;
import java.util.BitSet;
import java.util.Random;
import java.util.stream.IntStream;

/** A driver whose calls end as its {@link Scenario} says. A volume's handle is its number. */
final class SimulatedDriver extends Channel {
  // In minutes. A call that does not time out takes 20 to 40 ms.
  private static final double TIMEOUT = Options.DEFAULT_TIMEOUT.toSeconds() / 60.0;
  private static final double MIN_LATENCY = 0.02 / 60;

  /** What the driver has seen of one poll. */
  static final class Traffic {
    // These have one bit per volume.
    private final BitSet called = new BitSet();
    private final BitSet succeeded = new BitSet();

    int calls;
    int failures;

    /** How many of the calls were those of the audit. */
    int auditCalls;

    /** Whether a list has succeeded. */
    boolean hasListed;

    boolean hasSucceeded(int volume) {
      return succeeded.get(volume);
    }

    IntStream succeededVolumes() {
      return succeeded.stream();
    }
  }

  private final Scenario scenario;
  private final VirtualTime time;
  private final Random jitter = new Random(Scenario.SEED);
  private Traffic traffic = new Traffic();

  SimulatedDriver(Scenario scenario, VirtualTime time) {
    this.scenario = scenario;
    this.time = time;
  }

  /** One volume in 50 has a fault throughout, which no poll may clear. */
  static boolean hasFault(int volume) {
    return volume % 50 == 3;
  }

  /** Returns the traffic of a new poll, which the driver updates with each call. */
  Traffic beginPoll() {
    traffic = new Traffic();
    return traffic;
  }

  @Override
  public String authority() {
    return "simulated";
  }

  @Override
  public <Q, R> ClientCall<Q, R> newCall(MethodDescriptor<Q, R> method, CallOptions options) {
    if (HealthPoller.isAuditCall(options)) {
      traffic.auditCalls++;
    }
    return new Call<>(method.getBareMethodName());
  }

  private static VolumeHealth healthOf(String handle) {
    var health = VolumeHealth.newBuilder().setVolumeId(handle);
    if (hasFault(Integer.parseInt(handle))) {
      health
          .addHealthStatusesBuilder()
          .setStatus(VolumeHealthErrorType.DATA_LOSS)
          .setReason("Lost");
    }
    return health.build();
  }

  private ControllerListVolumeHealthResponse healthList() {
    var list = ControllerListVolumeHealthResponse.newBuilder();
    scenario
        .handles(volume -> hasFault(volume) && !scenario.isUnhealthyButUnlisted(volume))
        .forEach(handle -> list.addEntries(healthOf(handle)));
    return list.build();
  }

  private ListVolumesResponse volumeList() {
    var list = ListVolumesResponse.newBuilder();
    for (String handle : scenario.handles(volume -> !scenario.isUnhealthyButUnlisted(volume))) {
      var entry = list.addEntriesBuilder();
      entry.getVolumeBuilder().setVolumeId(handle);
      entry.getStatusBuilder().setUnknownFields(HealthMapping.toVolumeCondition(healthOf(handle)));
    }
    return list.build();
  }

  private final class Call<Q, R> extends ClientCall<Q, R> {
    private final String method;
    private Listener<R> listener;

    Call(String method) {
      this.method = method;
    }

    @Override
    public void start(Listener<R> listener, Metadata headers) {
      this.listener = listener;
    }

    @Override
    public void sendMessage(Q request) {
      switch (method) {
        case "ControllerGetCapabilities" -> end(OK, scenario.controllerCapabilities());
        case "NodeGetCapabilities" -> {
          var response = NodeGetCapabilitiesResponse.newBuilder();
          response
              .addCapabilitiesBuilder()
              .getRpcBuilder()
              .setType(NodeServiceCapability.RPC.Type.GET_VOLUME_HEALTH);
          end(OK, response.build());
        }
        case "ControllerListVolumeHealth" -> list(healthList());
        case "ListVolumes" -> list(volumeList());
        case "ControllerGetVolumeHealth" -> {
          String handle = ((ControllerGetVolumeHealthRequest) request).getVolumeId();
          startGet(
              handle,
              ControllerGetVolumeHealthResponse.newBuilder()
                  .setVolumeHealth(healthOf(handle))
                  .build());
        }
        case "ControllerGetVolume" -> {
          String handle = ((ControllerGetVolumeRequest) request).getVolumeId();
          var response = ControllerGetVolumeResponse.newBuilder();
          response
              .getStatusBuilder()
              .setUnknownFields(HealthMapping.toVolumeCondition(healthOf(handle)));
          startGet(handle, response.build());
        }
        case "NodeGetVolumeHealth" -> {
          String handle = ((NodeGetVolumeHealthRequest) request).getVolumeId();
          startGet(
              handle,
              NodeGetVolumeHealthResponse.newBuilder().setVolumeHealth(healthOf(handle)).build());
        }
        default -> throw new AssertionError(method);
      }
    }

    private void list(Object response) {
      Code code = scenario.codeOfList(time.minute());
      traffic.calls++;
      traffic.hasListed |= code == OK;
      time.pass(latency(code)); // The poller blocks during a list.
      end(code, response);
    }

    /**
     * Schedules the end of a per-volume call. Fails the test if the poll has already called the
     * volume.
     */
    private void startGet(String handle, Object response) {
      int volume = Integer.parseInt(handle);
      verify(
          !traffic.called.get(volume), "%s: volume %s got two calls in a poll", scenario, volume);
      Code code = scenario.codeOfGet(volume, time.minute());
      traffic.calls++;
      traffic.called.set(volume);
      traffic.succeeded.set(volume, code == OK);
      time.schedule(latency(code), () -> end(code, response));
    }

    private double latency(Code code) {
      return code == DEADLINE_EXCEEDED ? TIMEOUT : MIN_LATENCY * (1 + jitter.nextDouble());
    }

    @SuppressWarnings("unchecked") // The name of the method has determined the type.
    private void end(Code code, Object response) {
      if (code == OK) {
        listener.onMessage((R) response);
      } else {
        traffic.failures++;
      }
      listener.onClose(code.toStatus(), new Metadata());
    }

    @Override
    public void request(int count) {}

    @Override
    public void halfClose() {}

    @Override
    public void cancel(String message, Throwable cause) {}
  }
}
