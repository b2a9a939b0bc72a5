# One image for all components. The container's arguments select the component: dist/programs/crd-bridge.js,
# dist/programs/worker.js, dist/programs/drover-server.js, dist/programs/console.js and so on. Workers start
# dist/programs/runner.js.
# deploy/docker-bake.hcl builds the image for both architectures, with an SBOM and provenance.
#
# The build output is JavaScript, so every build step runs on the build platform without emulation. The
# architecture-specific files are prebuilt, and the build only selects them.

# Base images. BUILD_IMAGE needs Node.js, npm and Debian's apt. RUNTIME_IMAGE needs Node.js at /nodejs/bin/node and glibc.
ARG BUILD_IMAGE=default-build-image
ARG RUNTIME_IMAGE=default-runtime-image

# The defaults are stages because Dependabot updates a digest in a FROM line, but not in an ARG. An unused one is not pulled.
FROM --platform=$BUILDPLATFORM node:24-bookworm-slim@sha256:6f7b03f7c2c8e2e784dcf9295400527b9b1270fd37b7e9a7285cf83b6951452d AS default-build-image
# Node.js, glibc for the native part of the Temporal SDK, and CA certificates. No shell and no package manager.
FROM gcr.io/distroless/nodejs24-debian13:nonroot@sha256:bb6b03d81066993293a10feda7250e8e1cc034035fe9b61cfceededa7c8bf04d AS default-runtime-image

FROM --platform=$BUILDPLATFORM ${BUILD_IMAGE} AS build
WORKDIR /src
COPY package.json package-lock.json ./
# The prepare script would build before the sources are here.
RUN npm ci --ignore-scripts --no-audit --no-fund
COPY . .
# npm test checks types, so the build does not repeat that for each architecture.
RUN npm run build:unchecked
ARG TARGETARCH
RUN node dist/scripts/layout.js --arch "$TARGETARCH" --to /image/app

# tini runs as PID 1: it forwards signals and reaps orphaned processes.
FROM --platform=$BUILDPLATFORM ${BUILD_IMAGE} AS init
ARG TARGETARCH
WORKDIR /init
# Each build takes the latest patch version in the Debian release. The binary is statically linked.
RUN dpkg --add-architecture "$TARGETARCH" \
  && apt-get update \
  && apt-get download "tini:$TARGETARCH" \
  && dpkg-deb --extract tini_*.deb /init \
  && rm -rf tini_*.deb /var/lib/apt/lists/*

FROM ${RUNTIME_IMAGE}
ARG VERSION=unknown
ARG REVISION=unknown
ARG CREATED=unknown
LABEL org.opencontainers.image.title="drover" \
  org.opencontainers.image.description="A durable disaster-recovery engine for Kubernetes, on Temporal" \
  org.opencontainers.image.licenses="Apache-2.0" \
  org.opencontainers.image.version="$VERSION" \
  org.opencontainers.image.revision="$REVISION" \
  org.opencontainers.image.created="$CREATED"
COPY --from=init /init/usr/bin/tini-static /usr/bin/tini
WORKDIR /app
COPY --from=build /image/app ./
ENV NODE_ENV=production
# The same setting as in local/processes/node-program.ts. The heap size is derived from the container's memory limit.
ENV MALLOC_ARENA_MAX=2
# A numeric user, so that Kubernetes can verify runAsNonRoot.
USER 1000:1000
# Health, metrics, webhooks.
EXPOSE 8081 9090 9443
ENTRYPOINT ["/usr/bin/tini", "--", "/nodejs/bin/node", "--import", "/app/dist/runtime/source-maps.js", "--max-semi-space-size=8"]
CMD ["dist/programs/worker.js"]
