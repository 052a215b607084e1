# The image runs a replog node or any other replog command. Build it with: docker build -t replog .
ARG JAVA=25

FROM maven:3-eclipse-temurin-${JAVA} AS build
WORKDIR /build
# Download the libraries first: Docker repeats this step only when pom.xml changes.
COPY pom.xml ./
RUN mvn -B -ntp -Dmaven.test.skip=true package
COPY src ./src
RUN mvn -B -ntp -Dmaven.test.skip=true package

FROM eclipse-temurin:${JAVA}-jre
# A numeric user id, because runAsNonRoot in Kubernetes cannot check a user name.
# Mode 711: /data is the working directory, so a command of another user must be able to enter it.
RUN mkdir -m 711 /data && chown 10001:10001 /data
WORKDIR /opt/replog
COPY --from=build /build/target/replog.jar ./
COPY --chmod=755 src/image/replog /usr/local/bin/replog
COPY src/image/jvm.options ./
# Create the class cache, a file with the loaded and linked classes of a node. With it, three nodes that
# start at the same time on two cores listen after 5 s instead of 8 s. The cache is valid only for the
# JVM, jars and options that created it, so this image creates its own.
COPY src/image/train /tmp/train
RUN bash /tmp/train && rm /tmp/train

ENV REPLOG_HOST=0.0.0.0 \
    REPLOG_DATA=/data \
    REPLOG_CLUSTER_SHARED_DATA=true \
    LANG=C.UTF-8
USER 10001:10001
WORKDIR /data
EXPOSE 8080
STOPSIGNAL SIGTERM
ENTRYPOINT ["/usr/local/bin/replog"]
CMD ["cluster"]

ARG VERSION=0.1.0-SNAPSHOT
ARG REVISION=unknown
LABEL org.opencontainers.image.title="replog" \
      org.opencontainers.image.description="An ordered, replicated, durable log behind a plain HTTP API" \
      org.opencontainers.image.licenses="Apache-2.0" \
      org.opencontainers.image.version="${VERSION}" \
      org.opencontainers.image.revision="${REVISION}"
