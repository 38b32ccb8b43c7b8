# The package of the health monitor, with Java. After "mvn package":
#   docker build -t health-monitor examples/health-monitor
FROM docker.io/library/eclipse-temurin:25.0.5.1_2-jre-noble
ARG VERSION=unknown
LABEL org.opencontainers.image.title="health-monitor" \
  org.opencontainers.image.description="Monitors the health of a CSI driver's volumes and writes it to their PersistentVolumeClaims" \
  org.opencontainers.image.version="$VERSION" \
  org.opencontainers.image.licenses="Apache-2.0" \
  org.opencontainers.image.source="https://github.com/csihealth/csi-health-sdk"
ADD target/health-monitor.tar.gz /
WORKDIR /health-monitor
COPY image.options ./
ENV PATH="/health-monitor/bin:$PATH"
# The training run loads what the sidecar needs. With these classes at hand it starts faster.
# Adapters are left out: Java 25 mixes some up, and warns of it at each start (JDK-8364929).
# Method profiles are left out: only the second JIT compiler would use them.
# /tmp is emptied, because the step can end before the fake driver has removed its socket.
RUN cat image.options >>jvm.options \
  && java @jvm.options -XX:AOTCacheOutput=/health-monitor/health-monitor.aot -Xlog:aot=error \
    -XX:-AOTAdapterCaching -XX:-AOTRecordTraining \
    -cp /health-monitor/health-monitor.jar io.github.csihealth.examples.monitor.AotTraining \
  && echo "-XX:AOTCache=/health-monitor/health-monitor.aot" >>jvm.options \
  && rm -rf /tmp/*
# No user: the pod says which one may use the driver's socket.
# "run" is here, so that the image takes the arguments of the upstream sidecar.
ENTRYPOINT ["health-monitor", "run"]
