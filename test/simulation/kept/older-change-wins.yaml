# opengslb simulate --scenario FILE --seed 1
description: "Law 6: the older change of an overwatch that once started ten days ahead wins"
configuration:
  dns: { return_last_healthy: true, zones: [{ name: example.com, nameservers: [{ name: ns.example.net }] }] }
  overwatch: { stale: { remove_after: 30s }, notifications: { group_wait: 8s } }
  regions:
    - name: eu
      health_check: { interval: 5s, timeout: 1s }
      servers: [{ service: app.example.com, address: 10.0.1.1 }, { service: app.example.com, address: 10.0.1.2 }]
  domains: [{ name: app.example.com, regions: [eu], ttl: 5 }]
duration: 1m
overwatches: 2
steps:
  - { at: 5s, for: 10s, clock_step: { node: ow-2, by: 10d } }
  - { at: 6s, for: 2s, power_cut: ow-2 }
  - { at: 20s, for: 15s, partition: [ow-1, ow-2] }
  - { at: 22s, run: { on: ow-2, command: domains set app.example.com ttl=8 } }
  - { at: 27s, run: { on: ow-1, command: domains set app.example.com ttl=9 } }
