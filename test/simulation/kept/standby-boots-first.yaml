# opengslb simulate --scenario FILE --seed 1
description: "Law 4: after an outage clients use the standby, and then return to the old primary"
configuration:
  dns: { return_last_healthy: true, zones: [{ name: example.com, nameservers: [{ name: ns.example.net }] }] }
  overwatch: { stale: { remove_after: 30s }, notifications: { group_wait: 8s } }
  regions:
    - name: eu
      health_check: { interval: 5s, timeout: 1s }
      servers: [{ service: app.example.com, address: 10.0.1.1 }, { service: app.example.com, address: 10.0.1.2 }]
  domains: [{ name: app.example.com, regions: [eu], ttl: 5, routing_algorithm: failover, failback: manual }]
duration: 2m
overwatches: 1
steps:
  - { at: 20s, for: 60s, down: 10.0.1.1 }
  - { at: 20s, for: 30s, down: 10.0.1.2 }
