# opengslb simulate --scenario FILE --seed 1
description: "Law 3: the overflow of a weakened region lasts on a blind overwatch"
configuration:
  regions:
    - name: eu
      health_check: { interval: 3s, timeout: 1s }
      servers: [{ service: app.example.com, address: 10.0.1.1 }, { service: app.example.com, address: 10.0.1.2 }]
    - { name: us, health_check: { interval: 3s, timeout: 1s }, servers: [{ service: app.example.com, address: 10.0.2.1 }] }
  domains:
    - { name: app.example.com, regions: [eu, us], ttl: 5, routing_algorithm: failover, failover_between: regions, overflow: proportional }
  dns: { return_last_healthy: true }
duration: 3m
overwatches: 1
steps:
  - { at: 20s, down: 10.0.1.2 }
  - { at: 2m, for: 40s, block: { from: overwatches, to: [servers], only: checks } }
