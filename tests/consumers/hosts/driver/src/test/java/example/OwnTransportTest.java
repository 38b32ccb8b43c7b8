package example;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.github.csihealth.testkit.driver.FakeDriver;
import io.grpc.ManagedChannelBuilder;
import io.grpc.ServerBuilder;
import org.junit.jupiter.api.Test;

class OwnTransportTest {
  @Test
  void grpcStillChoosesTheTransportOfTheHost() {
    FakeDriver.start().close();
    var server = ServerBuilder.forPort(0);
    assertTrue(server.getClass().getName().startsWith("io.grpc.netty."));
    server.build().shutdownNow();
    ManagedChannelBuilder.forAddress("127.0.0.1", 1).usePlaintext().build().shutdownNow();
  }
}
