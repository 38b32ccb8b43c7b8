package io.github.csihealth.benchmarks;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.MethodDescriptor;

/** A channel to one of two drivers. */
final class SwitchedChannel extends Channel {

  private Channel target;
  private Channel other;

  SwitchedChannel(Channel target, Channel other) {
    this.target = target;
    this.other = other;
  }

  void change() {
    Channel next = other;
    other = target;
    target = next;
  }

  @Override
  public <Q, A> ClientCall<Q, A> newCall(MethodDescriptor<Q, A> method, CallOptions options) {
    return target.newCall(method, options);
  }

  @Override
  public String authority() {
    return target.authority();
  }
}
