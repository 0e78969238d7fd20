# One image for overwatches, agents and monitor nodes. The first stage compiles, the second contains only run-time files.

FROM node:24-bookworm-slim AS build
WORKDIR /build
COPY .npmrc package.json package-lock.json ./
RUN npm ci --ignore-scripts
COPY tsconfig.json tsconfig.build.json ./
COPY scripts/dashboard.mjs scripts/bundle.mjs scripts/
COPY src src
RUN node node_modules/@typescript/native/bin/tsc -p tsconfig.build.json && node scripts/dashboard.mjs && node scripts/bundle.mjs \
  && npm prune --omit=dev --ignore-scripts

FROM node:24-bookworm-slim
ENV NODE_ENV=production
WORKDIR /opt/opengslb
COPY LICENSE package.json ./
COPY config config
COPY replay-fixtures replay-fixtures
COPY --from=build /build/node_modules node_modules
COPY --from=build /build/dist dist

# `opengslb` as a command, for the entry point and `docker exec`. User node owns the log folder.
RUN printf '#!/bin/sh\nexec node /opt/opengslb/dist/cli/main.js "$@"\n' > /usr/local/bin/opengslb \
  && chmod 755 /usr/local/bin/opengslb \
  && install -d -o node -g node -m 0700 /var/lib/opengslb
VOLUME /var/lib/opengslb
# For monitor nodes without a configuration file. Others have `data_dir`.
ENV STATE_DIRECTORY=/var/lib/opengslb

# Docker allows every user to bind port 53. With other runtimes, add the capability NET_BIND_SERVICE.
USER node
EXPOSE 53/udp 53/tcp 8080 9090 7946/udp 7946/tcp
# An overwatch is healthy when DNS answers, a monitor node when its API does. A monitor node that is configured by DB_CONN_STRING has no
# API, and is healthy while it runs.
HEALTHCHECK --interval=10s --timeout=3s --start-period=10s --retries=3 \
  CMD ["node", "-e", "fetch('http://127.0.0.1:8080/api/v1/ready').then((reply) => reply.json()).then(({ dns_ready: ok, lease }) => process.exit(ok || lease ? 0 : 1), () => process.exit(process.env.DB_CONN_STRING ? 0 : 1))"]
ENTRYPOINT ["opengslb"]
CMD ["overwatch", "--config", "/etc/opengslb/config.yaml"]
