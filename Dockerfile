# The image runs a replog node or any other replog command. Build it with: docker build -t replog .
ARG JAVA=25

FROM maven:3.10-eclipse-temurin-${JAVA}-resolute AS build
WORKDIR /build
# Download the libraries first: Docker repeats this step only when pom.xml changes.
COPY pom.xml ./
RUN mvn -B -ntp -Dmaven.test.skip=true package
COPY src/main ./src/main
COPY client/java/src/main/java ./client/java/src/main/java
RUN mvn -B -ntp -Dmaven.test.skip=true package

FROM eclipse-temurin:${JAVA}-jre-resolute
# A numeric user id, because runAsNonRoot in Kubernetes cannot check a user name.
# Mode 711: /data is the working directory, so a command of another user must be able to enter it.
RUN mkdir -m 711 /data && chown 10001:10001 /data
WORKDIR /opt/replog
COPY --from=build /build/target/replog.jar ./
COPY src/image ./
# Create the class cache, a file with the loaded and linked classes of a node, which shortens its start. The cache
# is valid only for the JVM, jar and options that created it. With AOTMode=on the JVM fails if it cannot use the cache.
RUN install -m 755 replog /usr/local/bin/ && chmod 644 jvm.options \
    && bash ./train /opt/replog/replog.jar /opt/replog/replog.aot pod && rm replog train \
    && REPLOG_JAVA_OPTS=-XX:AOTMode=on replog master --help >/dev/null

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

ARG VERSION=0.14.0
ARG REVISION=unknown
LABEL org.opencontainers.image.title="replog" \
      org.opencontainers.image.description="An ordered, replicated, durable log behind a plain HTTP API" \
      org.opencontainers.image.licenses="Apache-2.0" \
      org.opencontainers.image.version="${VERSION}" \
      org.opencontainers.image.revision="${REVISION}"
