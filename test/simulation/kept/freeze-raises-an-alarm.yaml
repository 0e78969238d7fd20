# opengslb simulate --scenario FILE --seed 1
description: "Law 7: announced work on a firewall sends a critical message"
configuration:
  dns: { return_last_healthy: true, zones: [{ name: example.com, nameservers: [{ name: ns.example.net }] }] }
  overwatch: { stale: { remove_after: 30s }, notifications: { group_wait: 8s } }
  regions:
    - name: eu
      health_check: { interval: 5s, timeout: 1s }
      servers: [{ service: app.example.com, address: 10.0.1.1 }, { service: app.example.com, address: 10.0.1.2 }]
  domains: [{ name: app.example.com, regions: [eu], ttl: 5 }]
duration: 150s
overwatches: 1
steps:
  - { at: 20s, run: { on: ow-1, command: freeze --for 10m --reason work } }
  - { at: 60s, block: { from: ow-1, to: [servers], only: checks } }
