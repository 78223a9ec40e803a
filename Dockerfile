# One image for everything: the operator, the members of embedded clusters, and the Jobs that save and verify archives.
# An image of your own to run on, whole. Without it, Raftsman runs on a few files of DEBIAN.
ARG BASE=
ARG DEBIAN=
# What builds it needs npm.
ARG BUILDER=
ARG RUNTIME=${BASE:-scratch}

# The defaults are stages, because Dependabot updates only an image that a FROM line spells out.
FROM docker.io/library/node:26.15.1-bookworm-slim AS public
FROM --platform=${BUILDPLATFORM:-linux/amd64} docker.io/library/node:26.15.1-bookworm-slim AS public-builder

# Buildah 1.28 skips an unused stage only if the whole choice is on the FROM line.
FROM ${DEBIAN:-${BASE:-public}} AS debian

FROM --platform=${BUILDPLATFORM:-linux/amd64} ${BUILDER:-${DEBIAN:-${BASE:-public-builder}}} AS pick
ARG BASE
COPY --from=debian / /debian/
COPY hack/release/small-root.ts /small-root.mts
RUN mkdir /small && if [ -z "$BASE" ]; then node /small-root.mts /debian /small; fi

# On the builder's own platform, which old builders do not name.
FROM --platform=${BUILDPLATFORM:-linux/amd64} ${BUILDER:-${DEBIAN:-${BASE:-public-builder}}} AS build
WORKDIR /build
# Where npm finds packages, if it is not the public registry.
ARG NPM_CONFIG_REGISTRY
COPY package.json package-lock.json ./
RUN npm ci --ignore-scripts
ARG BUILDARCH
ARG TARGETARCH
COPY LICENSE esbuild.config.js tsconfig.json ./
COPY src/ src/
# Besides the program, V8's code for each command's modules, compiled once instead of at each start: a member that comes back takes
# 0.2 s less of the processors that those which serve meanwhile need. An image for another architecture does without.
RUN node esbuild.config.js /app && cp LICENSE /app && mkdir /app/compiled && \
    if [ "${TARGETARCH:-$BUILDARCH}" = "${BUILDARCH:-$TARGETARCH}" ]; then \
      export NODE_COMPILE_CACHE=/app/compiled NODE_COMPILE_CACHE_PORTABLE=1 && \
      for command in node operator job archive; do node /app/main.mjs $command --help >/dev/null || exit 1; done; \
    fi && chmod -R a+rX,a-w /app

FROM ${RUNTIME}
COPY --from=pick /small/ /
ARG BASE
ARG DEBIAN
ARG VERSION=0.12.0
ARG SOURCE=
ARG REVISION=
ARG CREATED=
LABEL org.opencontainers.image.title="raftsman" \
      org.opencontainers.image.description="Runs Raft clusters on Kubernetes and keeps them recoverable" \
      org.opencontainers.image.licenses="Apache-2.0" \
      org.opencontainers.image.version="${VERSION}" \
      org.opencontainers.image.source="${SOURCE}" \
      org.opencontainers.image.revision="${REVISION}" \
      org.opencontainers.image.created="${CREATED}" \
      org.opencontainers.image.base.name="${DEBIAN:-${BASE:-docker.io/library/node}}"
# glibc keeps memory apart for each thread: with two such places an archive takes 30 MiB less, in the same time. What is larger than the
# threshold, as a member's values are together, goes back to the system by itself; left alone, glibc raises it.
ENV NODE_ENV=production NODE_COMPILE_CACHE=/app/compiled NODE_COMPILE_CACHE_PORTABLE=1 MALLOC_ARENA_MAX=2 MALLOC_MMAP_THRESHOLD_=131072
WORKDIR /app
# Numeric, so that Kubernetes can prove runAsNonRoot without reading the image's passwd file. Any other user can run it, too.
USER 65532:65532
ENTRYPOINT ["node", "/app/main.mjs"]
# Nothing runs in this stage, so that an image for another architecture needs no emulation.
COPY --from=build /app /app
