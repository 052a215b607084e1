# The image of `skaffold dev`. It has a compiler, and its node restarts with new classes in the same container.
ARG JAVA=25

FROM maven:3.10-eclipse-temurin-${JAVA}-resolute AS libraries
WORKDIR /build
COPY pom.xml ./
# Without sources, the jar contains only the libraries.
RUN mvn -B -ntp -Dmaven.test.skip=true package
RUN mvn -B -ntp -Dmaven.test.skip=true -Pprocessors dependency:copy-dependencies -DincludeScope=compile

FROM eclipse-temurin:${JAVA}-jdk-resolute
ENV DEV_CLASSES=/scratch/classes \
    REPLOG_CLUSTER_SHARED_DATA=true \
    REPLOG_JAVA_OPTS=-XX:TieredStopAtLevel=1 \
    LANG=C.UTF-8
WORKDIR /opt/replog
COPY --from=libraries /build/target/replog.jar ./
COPY --from=libraries /build/target/dependency compiler
COPY src/dev/compile /usr/local/bin/
COPY src/main build/new
COPY client/java/src/main/java build/new/java
RUN cd build && compile && chmod -R a+rX .
COPY src/image/jvm.options ./
COPY src/image/replog src/dev/pod src/dev/cache-libraries /usr/local/bin/
RUN chmod 644 jvm.options && chmod 755 /usr/local/bin/* && cache-libraries
USER 10001:10001
ENTRYPOINT ["pod", "run"]
