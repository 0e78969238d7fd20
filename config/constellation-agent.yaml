# The agent beside config/constellation-overwatch.yaml. It reports Traefik and the containers of its host to the overwatches of all hosts.
# For docker-compose.constellation.yml. Required variables: DOMAIN, HOST, PUBLIC_ADDRESS, HOST1, HOST2, HOST3, OPENGSLB_SERVICE_TOKEN and
# OPENGSLB_GOSSIP_KEY.

mode: agent

agent:
  identity:
    agent_id: ${HOST}
    region: home
    service_token: ${OPENGSLB_SERVICE_TOKEN}
  host:
    public_addresses: ["${PUBLIC_ADDRESS}"]
    # Where other hosts reach the containers. Default: the public address.
    private_address: ${PRIVATE_ADDRESS:-}
  docker:
    domain: ${DOMAIN}
  # After a failed check or the start of an overwatch, containers get no requests until the next heartbeat.
  heartbeat: { interval: 2s, missed_threshold: 10 }
  gossip:
    # The overwatch has port 7946.
    bind_address: 0.0.0.0:7947
    encryption_key: ${OPENGSLB_GOSSIP_KEY}
    overwatch_nodes: ["${HOST1}:7946", "${HOST2}:7946", "${HOST3}:7946"]
