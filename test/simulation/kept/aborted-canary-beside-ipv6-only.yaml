# opengslb simulate --scenario FILE --seed 1
description: "Law 2: a recovered canary gets both families when the other region has only IPv6 left"
configuration:
  regions:
    - name: eu
      health_check: { interval: 5s, timeout: 1s }
      servers: [{ service: app.example.com, address: 10.0.1.1 }, { service: app.example.com, address: "fd00:1::1" }]
    - name: us
      health_check: { interval: 5s, timeout: 1s }
      servers: [{ service: app.example.com, address: 10.0.2.1 }, { service: app.example.com, address: "fd00:2::1" }]
  domains: [{ name: app.example.com, regions: [eu, us], ttl: 5, routing_algorithm: round-robin }]
duration: 3m30s
overwatches: 1
steps:
  - { at: 45s, run: { on: ow-1, command: shift app.example.com --to us --percent 50 --reason canary } }
  - { at: 1m25s, for: 1m, down: 10.0.2.1 }
  - { at: 1m25s, for: 1m, down: "fd00:2::1" }
  - { at: 2m34s, run: { on: ow-1, command: overrides set app.example.com 10.0.1.1 down --reason work --force } }
