package io.github.csihealth.csi;

import io.github.csihealth.csi.internal.poll.Options;
import io.github.csihealth.csi.internal.poll.PollTime;
import io.grpc.Channel;
import java.util.Map;

/** Creates the real pollers, with default options, in the time of a simulation. */
public final class VirtualPollers {
  private VirtualPollers() {}

  public static HealthPoller ofController(Channel channel, PollTime time) {
    return new HealthPoller(channel, new Options(Options.DEFAULT_TIMEOUT, time));
  }

  public static NodeHealthPoller ofNode(Channel channel, PollTime time) {
    return new NodeHealthPoller(channel, new Options(Options.DEFAULT_TIMEOUT, time), Map::of);
  }
}
