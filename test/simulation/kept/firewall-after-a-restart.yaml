# opengslb simulate --scenario FILE --seed 1
description: "Laws 2 and 3: when a firewall blocks all checks, a server that has just restarted gets all clients, whatever the fallback"
configuration:
  dns: { return_last_healthy: true, zones: [{ name: example.com, nameservers: [{ name: ns.example.net }] }] }
  overwatch: { validation: { outlier_detection: true } }
  regions:
    - name: eu
      health_check: { interval: 3s, timeout: 1s }
      servers:
        - { service: app.example.com, address: 10.0.1.1 }
        - { service: app.example.com, address: 10.0.1.2 }
        - { service: api.example.com, address: 10.0.1.1 }
        - { service: api.example.com, address: 10.0.1.2 }
  domains:
    - { name: app.example.com, regions: [eu], ttl: 5 }
    - { name: api.example.com, regions: [eu], ttl: 5, when_all_unhealthy: servfail }
duration: 2m
overwatches: 2
steps:
  - { at: 20s, for: 8s, down: 10.0.1.1 }
  - { at: 80s, block: { from: ow-1, to: [servers], only: checks } }
  - { at: 81s, block: { from: ow-2, to: [servers], only: checks } }
