# Build from the root of the repository:
#
#     docker build -f docs/deploy/Dockerfile -t cairn .
#
# The build stages run on the builder's architecture, so other platforms need no emulation.

FROM --platform=$BUILDPLATFORM golang:1.27-bookworm AS sources
WORKDIR /src
COPY go.mod go.sum ./
RUN go mod download
COPY . .
RUN make wasm

FROM --platform=$BUILDPLATFORM node:26-bookworm-slim AS pages
WORKDIR /src/httpapi/web
COPY httpapi/web/package.json httpapi/web/package-lock.json httpapi/web/.npmrc ./
RUN npm ci --omit dev
COPY --from=sources /src /src
RUN CAIRN_RELEASE=1 npm run build

FROM sources AS build
COPY --from=pages /src/httpapi/web/dist httpapi/web/dist
ARG TARGETARCH
RUN CGO_ENABLED=0 GOARCH=$TARGETARCH go build -trimpath -ldflags "-s -w" -o /out/cairn . \
    && mkdir /out/empty

FROM scratch
# The roots are for S3, webhooks and ACME. Time zones are compiled in.
COPY --from=build /etc/ssl/certs/ca-certificates.crt /etc/ssl/certs/
COPY --from=build /out/cairn /usr/local/bin/cairn
COPY --from=build --chown=65532:65532 /out/empty /var/lib/cairn
COPY --from=build --chown=65532:65532 /out/empty /tmp
COPY LICENSE /
USER 65532:65532
# The node restricts the permissions of its data directory, so it must own it. The root of a
# mounted volume often belongs to another user.
ENV PATH=/usr/local/bin CAIRN_DATA=/var/lib/cairn/data
# Nothing else is written, so the root file system can be read-only. /tmp holds imported files.
VOLUME ["/var/lib/cairn", "/tmp"]
EXPOSE 7400 8080
HEALTHCHECK --interval=10s --timeout=5s --start-period=60s CMD ["cairn", "ready", "--addr", "http://127.0.0.1:8080"]
ENTRYPOINT ["cairn"]
CMD ["serve"]
