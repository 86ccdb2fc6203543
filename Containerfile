# The dkron image: ./dev image, or docker build -f Containerfile. See docs/operations/container-image.md.
ARG BASE=debian:12-slim
# Must be Debian 12 or 13. The final image can have any base that has a shell.
ARG BUILD_BASE=debian:12-slim

# ./dev image replaces this stage with the machine's own micromamba, if it has one.
FROM mambaorg/micromamba:2 AS micromamba

FROM ${BUILD_BASE} AS build
WORKDIR /src
COPY --from=micromamba /bin/micromamba /usr/local/bin/
COPY packaging/install-deps packaging/toolchain packaging/
ENV PATH=/opt/toolchain/bin:$PATH
RUN apt-get update -q \
 && apt-get install -y -q --no-install-recommends ca-certificates \
 && packaging/toolchain /opt/toolchain \
 && packaging/install-deps --package
COPY . .
ARG DKRON_COMMIT=
RUN cmake --preset release -DDKRON_TESTS=OFF -DDKRON_BENCH=OFF \
 && cmake --build build/release --target dkron \
 && packaging/bundle build/release/dkron /bundle

# --build-context bundle=DIRECTORY replaces this stage with an unpacked .tar.gz, and nothing is compiled.
FROM scratch AS bundle
COPY --from=build /bundle /

# Removes the manual's files, which no browser can open in a container. Every server serves the manual at /docs/.
FROM ${BASE} AS files
COPY --from=bundle / /bundle/
RUN rm -rf /bundle/share/doc/dkron/html

FROM ${BASE}
COPY --from=files /bundle/ /usr/local/
COPY packaging/healthcheck /usr/local/bin/dkron-healthcheck
# A new volume gets the owner of its mount point. deploy/compose.yaml uses those in /dkron.setup.
RUN echo 'dkron:x:65532:65532:dkron:/tmp:/bin/sh' >>/etc/passwd \
 && echo 'dkron:x:65532:' >>/etc/group \
 && mkdir -p /etc/dkron /dkron.data /dkron.setup/home /dkron.setup/server /dkron.setup/agent \
 && chown 65532:65532 /dkron.data /dkron.setup/*
LABEL org.opencontainers.image.title=dkron org.opencontainers.image.licenses=Apache-2.0
USER 65532:65532
# The default data directory is dkron.data in the working directory.
WORKDIR /
# Below /tmp, which is writable also when the root file system is not.
ENV DKRON_INITIAL_JOB_DIR=/tmp/jobs
# On loopback, a node could not be reached through a published port, and on any other address it would be open.
ENV DKRON_REQUIRE_AUTH=true
VOLUME /dkron.data
EXPOSE 8080 8946 8946/udp 6868
HEALTHCHECK --interval=10s --timeout=5s --start-period=30s CMD ["/usr/local/bin/dkron-healthcheck"]
ENTRYPOINT ["/usr/local/bin/dkron"]
CMD ["--help"]
