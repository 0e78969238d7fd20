# opengslb simulate --scenario FILE --seed 3098
description: "Law 3: a blind overwatch leaves its primary for the IPv6 address of a standby, whose checks fail last"
configuration:
  regions:
    - name: eu
      health_check: { interval: 8s, timeout: 1s, failure_threshold: 1 }
      servers: [{ service: db.gslb.example.com, address: 10.0.1.1 }]
    - name: us
      health_check: { interval: 8s, timeout: 1s, failure_threshold: 2 }
      servers:
        - { service: db.gslb.example.com, address: 10.0.2.1 }
        - { service: db.gslb.example.com, address: "fd00:2::1", health_check: { failure_threshold: 4 } }
  domains: [{ name: db.gslb.example.com, regions: [eu, us], routing_algorithm: failover, failback: manual }]
  dns: { return_last_healthy: true }
overwatches: 1
duration: 5m
steps:
  - { at: 2m, for: 90s, block: { from: ow-1, to: [servers], only: checks } }
