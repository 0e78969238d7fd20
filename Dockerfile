# One image for overwatches, agents and monitor nodes. The first stage collects its files; `npm run package` does that without a registry,
# and builds the second stage with buildah.

FROM node:26-bookworm-slim AS files
RUN apt-get update && apt-get install --no-install-recommends --yes libcap2-bin mmdebstrap
WORKDIR /build
COPY .npmrc package.json package-lock.json ./
RUN npm ci --ignore-scripts
COPY . .
RUN SOURCE_DATE_EPOCH=0 npm run package -- image-files --architecture "$(dpkg --print-architecture)" --output /

FROM scratch
COPY --from=files /image /
ENV PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin
ENV NODE_ENV=production
WORKDIR /opt/opengslb
VOLUME /var/lib/opengslb
# For monitor nodes without a configuration file. Others have `data_dir`.
ENV STATE_DIRECTORY=/var/lib/opengslb

# The user node. Kubernetes can verify runAsNonRoot only for a number.
USER 1000
EXPOSE 53/udp 53/tcp 8080 9090 7946/udp 7946/tcp
# An overwatch is healthy when DNS answers, a monitor node when its API does. A monitor node that is configured by DB_CONN_STRING has no
# API, and is healthy while it runs.
HEALTHCHECK --interval=10s --timeout=3s --start-period=10s --retries=3 \
  CMD ["node", "-e", "fetch('http://127.0.0.1:8080/api/v1/ready').then((reply) => reply.json()).then(({ dns_ready: ok, lease }) => process.exit(ok || lease ? 0 : 1), () => process.exit(process.env.DB_CONN_STRING ? 0 : 1))"]
ENTRYPOINT ["opengslb"]
CMD ["overwatch", "--config", "/etc/opengslb/config.yaml"]
