# opengslb simulate --scenario FILE --seed 1
description: "Law 1: one outage counts as two if the overwatch is off for two minutes of it"
configuration:
  dns: { return_last_healthy: true, zones: [{ name: example.com, nameservers: [{ name: ns.example.net }] }] }
  overwatch: { validation: { outlier_detection: true } }
  regions:
    - name: eu
      health_check: { interval: 10s, timeout: 2s, failure_threshold: 1 }
      servers: [{ service: app.example.com, address: 10.0.1.1 }, { service: app.example.com, address: 10.0.1.2 }]
  domains: [{ name: app.example.com, regions: [eu], ttl: 5 }]
duration: 6m
overwatches: 1
steps:
  - { at: 40s, for: 220s, block: { from: ow-1, to: [10.0.1.2] } }
  - { at: 54s, for: 150s, power_cut: ow-1 }
