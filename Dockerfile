# The operator and the command `cslb`. docs/development/decisions/container-image.md says why it is made like this.
# Docker goes by the digest and ignores the tag beside it: a new version needs its own digest.
ARG BUILD_IMAGE=docker.io/library/node:24.21.0-trixie-slim@sha256:173f125896c3b47ddf056734c7ea789d04595a6a08769a8f78e0df642781fb66
ARG BASE_IMAGE=gcr.io/distroless/cc-debian13:nonroot@sha256:e792ab3d241a468a4fd7519ddbbebe66b49b5f365771716ea688ad40b6c6f1c2

# Node for the platform of the image: copied from, never run.
FROM ${BUILD_IMAGE} AS node

# Our code and its packages are the same on every platform: they are built once, on the builder's own.
FROM --platform=${BUILDPLATFORM} ${BUILD_IMAGE} AS build
WORKDIR /app
COPY package.json package-lock.json .npmrc ./
# Whoever needs another registry or other certificates passes `--secret id=npmrc,src=$HOME/.npmrc`.
RUN --mount=type=secret,id=npmrc,target=/root/.npmrc npm ci --ignore-scripts
COPY tsconfig.json LICENSE ./
COPY crds crds
COPY scripts/build.ts scripts/build.ts
COPY scripts/build scripts/build
COPY src src
COPY simulator simulator
ARG REVISION=unknown
RUN BUILD_COMMIT="$REVISION" node scripts/build.ts
# The final image has no `env` that would find Node. Node keeps 1 MB for new objects instead of 16, which saves 15 MB.
RUN mkdir -p /image/usr/local/bin \
 && mv dist /image/app \
 && mv LICENSE /image/app/ \
 && sed -i '1s|^.*$|#!/usr/local/bin/node --max-semi-space-size=1|' /image/app/cslb.mjs \
 && for name in cslb kubectl-cslb kubectl_complete-cslb pve-cslb; do ln -s /app/cslb.mjs /image/usr/local/bin/$name; done \
 && chmod -R go-w /image

FROM ${BASE_IMAGE}
COPY --from=node /usr/local/bin/node /usr/local/bin/node
COPY --from=build /image/ /
COPY --from=node /usr/local/LICENSE /app/NODE-LICENSE
# glibc keeps the free memory of each thread apart. Two such stores instead of seven save up to 10 MB.
# It returns blocks of 16 KiB or more to the system when they are freed, such as those of V8's compiler.
ENV NODE_ENV=production MALLOC_ARENA_MAX=2 MALLOC_MMAP_THRESHOLD_=16384
WORKDIR /
USER 65532:65532
# Metrics and probes.
EXPOSE 8080 8081
ENTRYPOINT ["cslb"]
CMD ["operator"]

ARG BASE_IMAGE
ARG VERSION=0.2.0
ARG REVISION=unknown
ARG SOURCE=https://github.com/pve-cslb/pve-cslb-operator
ARG CREATED=1970-01-01T00:00:00Z
LABEL org.opencontainers.image.title="pve-cslb-operator" \
      org.opencontainers.image.description="Keeps Proxmox VE clusters balanced from Kubernetes" \
      org.opencontainers.image.licenses="Apache-2.0" \
      org.opencontainers.image.version="${VERSION}" \
      org.opencontainers.image.revision="${REVISION}" \
      org.opencontainers.image.source="${SOURCE}" \
      org.opencontainers.image.created="${CREATED}" \
      org.opencontainers.image.base.name="${BASE_IMAGE}"
