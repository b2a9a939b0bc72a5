# The Drover image plus the tools that Terraform runs need: git, for workers that fetch repositories, and an engine and
# a shell for provisioners, for Jobs. The build context is a folder of engine binaries named terraform... or tofu...:
#   docker build -f deploy/terraform/Dockerfile --build-arg DROVER=drover:0.5.0 -t drover-terraform:0.5.0 engines/
ARG DROVER=drover:0.5.0
# A Debian base image with apt, whose glibc is at least as new as the Node.js of DROVER needs.
ARG BASE_IMAGE=debian:trixie-slim
FROM ${DROVER} AS drover

FROM ${BASE_IMAGE}
# ssh does not run for a user without an entry in /etc/passwd.
RUN apt-get update \
  && apt-get install --yes --no-install-recommends ca-certificates git gpgv libatomic1 openssh-client \
  && useradd --uid 1000 --no-create-home --home-dir /nonexistent drover \
  && rm -rf /var/lib/apt/lists/*
COPY --from=drover /usr/bin/tini /usr/bin/tini
COPY --from=drover /nodejs /nodejs
COPY --from=drover /app /app
COPY --chmod=755 . /engines
WORKDIR /app
ENV NODE_ENV=production MALLOC_ARENA_MAX=2 DROVER_ENGINES=/engines
USER 1000:1000
ENTRYPOINT ["/usr/bin/tini", "--", "/nodejs/bin/node", "--import", "/app/dist/runtime/source-maps.js", "--max-semi-space-size=8"]
CMD ["dist/programs/worker.js"]
