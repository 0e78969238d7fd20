# opengslb simulate --scenario FILE --seed 2001048
description: "Law 6: one check fails, and the full TTL returns without any change of the answer table"
configuration:
  regions:
    - name: eu
      health_check: { interval: 10s, timeout: 2s, path: /health, type: dns, query_name: example.net }
      servers: []
      weight: 70
  domains:
    - { name: "*.apps.gslb.example.com", regions: [ eu ], ttl: 10, routing_algorithm: round-robin, answers: all }
    - name: db.gslb.example.com
      regions: [ eu ]
      ttl: 30
      routing_algorithm: failover
      failback: delay
      failback_delay: 1m
      fallback_cname: status.example.net
    - name: api.gslb.example.com
      regions: [ eu ]
      ttl: 5
      routing_algorithm: weighted
      address_families: independent
  webhooks: [ { name: operators, url: https://hooks.example.com/, problems: true } ]
  dns:
    zones: [ { name: gslb.example.com, nameservers: [ { name: ns.gslb.example.com, address: 198.18.0.1 } ] } ]
    return_last_healthy: true
  overwatch:
    stale: { remove_after: 30s }
    notifications: { group_wait: 8s, peer_wait: 15s }
    validation: { success_threshold: 1, retry_interval: 30s, recheck_region_after: 1000 }
  guards: {}
duration: 1m20s
agents:
  - name: web-eu-1
    region: eu
    backends:
      - { service: "*.apps.gslb.example.com", address: 10.0.1.1, port: 80 }
      - { service: db.gslb.example.com, address: 10.0.1.1, port: 80 }
      - { service: api.gslb.example.com, address: 10.0.1.1, port: 80 }
  - name: web-eu-2
    region: eu
    backends:
      - { service: "*.apps.gslb.example.com", address: 10.0.1.2, port: 80 }
      - { service: db.gslb.example.com, address: 10.0.1.2, port: 80 }
      - { service: api.gslb.example.com, address: 10.0.1.2, port: 80 }
spare_servers:
  - { service: "*.apps.gslb.example.com", address: 10.0.9.1, port: 80 }
  - { service: db.gslb.example.com, address: 10.0.9.1, port: 80 }
  - { service: api.gslb.example.com, address: 10.0.9.1, port: 80 }
steps:
  - { at: 37s, for: 8s, down: 10.0.1.1 }
peers: true
