# opengslb simulate --scenario FILE --seed 1
description: "Law 2: a blind overwatch answers a server that its peer has found dead"
configuration:
  dns: { return_last_healthy: true, zones: [{ name: example.com, nameservers: [{ name: ns.example.net }] }] }
  overwatch: { stale: { remove_after: 30s }, notifications: { group_wait: 8s } }
  regions:
    - name: eu
      health_check: { interval: 5s, timeout: 1s }
      servers: [{ service: app.example.com, address: 10.0.1.1 }, { service: app.example.com, address: 10.0.1.2 }]
  domains: [{ name: app.example.com, regions: [eu], ttl: 5 }]
duration: 2m
overwatches: 2
peers: true
steps:
  - { at: 40s, block: { from: ow-1, to: [servers], only: checks } }
  - { at: 60s, down: 10.0.1.1 }
