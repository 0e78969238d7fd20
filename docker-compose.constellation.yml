# For three hosts that were set up with secrets in .env; the files in config/ list the variables. It serves HTTP, and its overwatches are not
# peers. New installations use docker-compose.containers.yml. See docs/constellation.md.

x-opengslb: &opengslb
  image: opengslb
  build: .
  network_mode: host
  # For port 53, and for the socket of Docker.
  user: root
  init: true
  restart: unless-stopped
  env_file: .env

services:
  overwatch:
    <<: *opengslb
    volumes:
      - ./config/constellation-overwatch.yaml:/etc/opengslb/config.yaml:ro
      - overwatch:/var/lib/opengslb

  agent:
    <<: *opengslb
    command: [agent, --config, /etc/opengslb/config.yaml]
    # It stops first, and drains the host before it does: for 40 s, twice the TTL.
    depends_on: [traefik]
    stop_grace_period: 60s
    healthcheck: { test: [CMD, opengslb, agent, status], interval: 10s, timeout: 3s, start_period: 10s }
    volumes:
      - ./config/constellation-agent.yaml:/etc/opengslb/config.yaml:ro
      - agent:/var/lib/opengslb
      - /var/run/docker.sock:/var/run/docker.sock

  traefik:
    image: traefik:v3.7
    network_mode: host
    restart: unless-stopped
    depends_on: [overwatch]
    command:
      - --entryPoints.web.address=:80
      - --providers.http.endpoint=http://127.0.0.1:8081/api/providers/http
      - --providers.http.pollInterval=1s
      - --providers.providersThrottleDuration=500ms
      - --ping.manualRouting=true
    # The agent reports it as the proxy for all names, and drains it until it has its routes.
    labels: { opengslb.service: "*.${DOMAIN}", opengslb.port: "80", opengslb.health.path: /.well-known/opengslb/ready }

  # Only for records at Cloudflare. Overwatches use the member of their host.
  etcd:
    profiles: [etcd]
    image: quay.io/coreos/etcd:v3.6.4
    network_mode: host
    restart: unless-stopped
    command:
      - etcd
      - --name=${HOST}
      - --data-dir=/var/lib/etcd
      - --listen-client-urls=http://127.0.0.1:2379
      - --advertise-client-urls=http://127.0.0.1:2379
      - --listen-peer-urls=http://${PRIVATE_ADDRESS:-}:2380
      - --initial-advertise-peer-urls=http://${PRIVATE_ADDRESS:-}:2380
      - --initial-cluster=${ETCD_MEMBERS:-}
    volumes: ["etcd:/var/lib/etcd"]

volumes:
  overwatch:
  agent:
  etcd:
