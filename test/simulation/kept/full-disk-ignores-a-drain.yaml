# opengslb simulate --scenario FILE --seed 1
description: "Laws 6 and 7: an overwatch with a full disk ignores a drain, and is called unreachable"
configuration:
  dns: { return_last_healthy: true, zones: [{ name: example.com, nameservers: [{ name: ns.example.net }] }] }
  overwatch: { stale: { remove_after: 30s }, notifications: { group_wait: 8s } }
  regions:
    - name: eu
      health_check: { interval: 5s, timeout: 1s }
      servers: [{ service: app.example.com, address: 10.0.1.1 }, { service: app.example.com, address: 10.0.1.2 }]
  domains: [{ name: app.example.com, regions: [eu], ttl: 5 }]
duration: 80s
overwatches: 2
steps:
  - { at: 5s, disk_full: ow-2 }
  - { at: 10s, run: { on: ow-1, command: drain 10.0.1.1 --reason work } }
